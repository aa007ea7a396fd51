import Logging

/// Writes the warnings of a store, by default to standard error, and drops its other log messages.
struct ConsoleLogHandler: LogHandler {
    var metadata: Logger.Metadata = [:]
    var logLevel = Logger.Level.warning
    var write: @Sendable (String) -> Void = Console.errorWithoutFlush

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        write("\(event.message)")
    }
}

extension Logger {
    /// Commands print their errors on standard error; the logs of libraries would only repeat them.
    static var silent: Logger { Logger(label: "dlock") { _ in SwiftLogNoOpLogHandler() } }

    /// Prints the warnings of a store, for example that `dlock` waits for an unreachable server.
    static var console: Logger { Logger(label: "dlock") { _ in ConsoleLogHandler() } }
}
