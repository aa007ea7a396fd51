import Foundation
import Glibc
import ServerSupport
import Synchronization

/// A server that answers every line `x` with the line `re:x`.
final class LineServer: Sendable {
    let port: Int
    private let listener: Int32
    private let received = Mutex<[String]>([])

    init() throws {
        port = try Descriptors.freePort()
        listener = try Descriptors.listen(port)
        Thread.detachNewThread { [self] in
            while true {
                let client = accept(listener, nil, nil)
                guard client >= 0 else { break }
                Thread.detachNewThread { self.serve(client) }
            }
            close(listener)
        }
    }

    /// Accepts no more connections.
    func end() {
        shutdown(listener, Int32(SHUT_RDWR))
    }

    /// The lines that have come.
    var lines: [String] { received.withLock { $0 } }

    private func serve(_ client: Int32) {
        defer { close(client) }
        var bytes: [UInt8] = []
        while true {
            let more = Descriptors.receive(from: client)
            guard !more.isEmpty else { return }
            bytes += more
            while let line = Line(takingFrom: &bytes) {
                received.withLock { $0.append(line.text) }
                guard Descriptors.send(Line("re:\(line.text)").bytes, to: client) else { return }
            }
        }
    }
}
