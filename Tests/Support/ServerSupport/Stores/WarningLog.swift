import Logging
import TestSupport

@testable import DistributedLocks

/// The warnings of a store.
struct WarningLog: LogHandler {
    private let messages = Shared<[String]>([])
    var logLevel = Logger.Level.warning
    var metadata = Logger.Metadata()

    var all: [String] { messages.withLock { $0 } }
    var logger: Logger { Logger(label: "test") { _ in self } }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) { messages.withLock { $0.append("\(event.message)") } }
}

/// Waits until the library has passed all its messages to their handlers.
package func waitForLogMessages() async {
    try? await LogThread.shared.drained?.value()
}

extension Logger {
    static let quiet = Logger(label: "quiet") { _ in SwiftLogNoOpLogHandler() }
}
