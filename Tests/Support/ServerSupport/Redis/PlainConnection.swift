import Glibc
import Synchronization

@testable import RedisTestSupport
@testable import TestSupport

/// A connection to a server, for looking into it: on a plain socket, and independent of the code under test.
///
/// One thing at a time: it does not know which reply belongs to which command.
final class PlainConnection: Sendable {
    private let descriptor: Int32
    private let stream = Mutex(RESPStream())

    /// Connects to a port.
    init(port: Int, at host: String = "127.0.0.1") throws {
        descriptor = try Descriptors.connect(port, at: host, waitLimit: Int(waitTimeout.components.seconds))
    }

    deinit {
        close(descriptor)
    }

    /// Sends a command, and waits for the reply, for at most `waitTimeout`.
    @discardableResult
    func command(_ words: [String]) async throws -> Reply {
        try await blocking { [self] in try exchange(words) }
    }

    /// Sends a command, without waiting for its reply.
    func send(_ words: [String]) throws {
        guard Descriptors.send(RESPStream.encode(words), to: descriptor) else {
            throw TestFailure("the connection is gone before \(words)")
        }
    }

    /// Waits for the next thing that the server says, for at most `waitTimeout`.
    func receive() async throws -> Reply {
        try await blocking { [self] in try next() }
    }

    /// As ``command(_:)``, but blocks.
    func exchange(_ words: [String]) throws -> Reply {
        try send(words)
        return try next()
    }

    /// As ``receive()``, but blocks.
    func next() throws -> Reply {
        while true {
            if let frame = try stream.withLock({ try $0.next() }) { return frame.value }
            let bytes = Descriptors.receive(from: descriptor)
            guard !bytes.isEmpty else { throw TestFailure("no reply: errno \(errno)") }
            stream.withLock { $0.append(bytes) }
        }
    }
}
