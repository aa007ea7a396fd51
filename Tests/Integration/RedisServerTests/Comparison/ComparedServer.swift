import DistributedLocks
import Glibc
import NIOCore
import NetworkTestSupport

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// What steps are played to: a real server, or the fake one.
protocol ComparedServer {
    /// Opens a connection.
    func open() throws -> Int
    /// Sends a command.
    func send(_ words: [String], on link: Int) throws
    /// The next value that the server says; `nil` if the connection has ended.
    func next(on link: Int) throws -> RESPStream.Frame?
    /// Closes a connection.
    func close(_ link: Int)
    /// Lets some milliseconds pass.
    func pause()
    /// Takes the server's memory, or gives it back.
    func setMemory(isFull: Bool) throws
}

/// A real server, over plain sockets. Blocks.
final class RealComparedServer: ComparedServer {
    private let port: Int
    private var streams: [Int: RESPStream] = [:]

    init(port: Int) { self.port = port }

    deinit {
        for link in streams.keys { _ = Glibc.close(Int32(link)) }
    }

    func open() throws -> Int {
        let link = Int(try Descriptors.connect(port, waitLimit: Int(waitTimeout.components.seconds)))
        Descriptors.sendAtOnce(Int32(link))
        streams[link] = RESPStream()
        return link
    }

    func send(_ words: [String], on link: Int) throws {
        // As on the fake server: several holders stand in the order in which their leases end, in milliseconds.
        if words.first?.hasPrefix("EVAL") == true { usleep(1_000) }
        _ = Descriptors.send(RESPStream.encode(words), to: Int32(link))
    }

    func next(on link: Int) throws -> RESPStream.Frame? {
        while true {
            if let frame = try streams[link]?.next() { return frame }
            let bytes = Descriptors.receive(from: Int32(link))
            if bytes.isEmpty { return nil }
            streams[link]?.append(bytes)
        }
    }

    func close(_ link: Int) {
        streams[link] = nil
        _ = Glibc.close(Int32(link))
    }

    func pause() { usleep(4_000) }

    func setMemory(isFull: Bool) throws {
        let link = try open()
        try send(["CONFIG", "SET", "maxmemory", isFull ? "1" : "0"], on: link)
        _ = try next(on: link)
        close(link)
    }
}

/// The fake one. A millisecond passes with each command.
final class FakeComparedServer: ComparedServer {
    private let redis: FakeRedis
    private var streams: [Int: RESPStream] = [:]
    private var milliseconds = 0

    init(_ redis: FakeRedis) { self.redis = redis }

    func open() throws -> Int { try open(to: 0) }

    func open(to server: Int) throws -> Int {
        guard let link = redis.connect(to: server) else { throw TimedOut(what: "a server") }
        streams[link] = RESPStream()
        return link
    }

    func send(_ words: [String], on link: Int) throws {
        milliseconds += 1
        let now = LeaseClock.Instant(offset: .milliseconds(milliseconds))
        redis.receive(ByteBuffer(bytes: RESPStream.encode(words)), on: link, at: now)
        // A command that waits is answered within this time.
        milliseconds += words.first == "WAIT" ? 20 : 0
        redis.advance(to: LeaseClock.Instant(offset: .milliseconds(milliseconds)))
        for output in redis.takeOutputs() {
            if case .bytes(let bytes) = output.kind {
                streams[output.connection]?.append(Array(bytes.readableBytesView))
            }
        }
    }

    func next(on link: Int) throws -> RESPStream.Frame? { try streams[link]?.next() }

    func close(_ link: Int) {
        streams[link] = nil
        redis.clientClosed(link)
    }

    func pause() { milliseconds += 4 }

    func setMemory(isFull: Bool) throws { redis.instances[0].troubles.isFull = isFull }
}
