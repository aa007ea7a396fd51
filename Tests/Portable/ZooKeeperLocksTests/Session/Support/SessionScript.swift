import DistributedLocks
import NIOCore

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// A session with an ensemble, its time, and short ways to say what arrives. The session timeout is ten seconds.
struct SessionScript {
    typealias Machine = SessionMachine<Int, String>

    var machine: Machine
    /// In milliseconds.
    var now = 0

    static let options = SessionOptions(timeout: .seconds(10), attemptTimeout: .seconds(1))

    /// The example of RFC 2831, section 4.
    static let login = DigestMD5(
        user: "chris",
        password: "secret",
        clientNonce: "OA6MHXh6VqTrRk",
        uri: "imap/elwood.innosoft.com"
    )
    static let challenge = Array(
        #"realm="elwood.innosoft.com",nonce="OA6MG9tEQGm2hh",qop="auth",algorithm=md5-sess,charset=utf-8"#.utf8
    )
    static let serverProof = Array("rspauth=ea40f60335c427b5527b84dbabcdfffd".utf8)

    init(_ change: (inout SessionOptions) -> Void = { _ in }) {
        var options = Self.options
        change(&options)
        machine = Machine(options: options, now: .at(0))
    }

    // MARK: What happens

    mutating func start() -> [SessionLine] { lines(machine.start(at: .at(now))) }

    mutating func wait(_ milliseconds: Int) { now += milliseconds }

    mutating func open(_ connection: Int? = nil) -> [SessionLine] {
        lines(machine.opened(connection ?? machine.connection, at: .at(now)), isHandshake: true)
    }

    mutating func end(_ connection: Int? = nil) -> [SessionLine] {
        lines(machine.ended(connection ?? machine.connection, "gone", at: .at(now)))
    }

    /// The handshake is answered.
    mutating func greet(
        _ id: Int64 = 77,
        timeout: Int32 = 10_000,
        isReadOnly: Bool = false,
        on connection: Int? = nil
    ) -> [SessionLine] {
        receive(on: connection) { $0 = Self.greeting(id, timeout: timeout, isReadOnly: isReadOnly) }
    }

    /// The answer to a handshake.
    static func greeting(_ id: Int64, timeout: Int32, isReadOnly: Bool) -> ByteBuffer {
        ByteBuffer { bytes in
            bytes.writeJute(Int32(0))
            bytes.writeJute(timeout)
            bytes.writeJute(id)
            bytes.writeJute(Self.password(id))
            bytes.writeJute(isReadOnly)
        }
    }

    /// The session that was asked for has expired.
    mutating func deny() -> [SessionLine] { greet(0, timeout: 0) }

    /// A request, or something else that has a number, is answered.
    mutating func reply(
        _ xid: Int32,
        _ error: ServerError = .ok,
        zxid: Int64 = 100,
        on connection: Int? = nil,
        _ body: (inout ByteBuffer) -> Void = { _ in }
    ) -> [SessionLine] {
        receive(on: connection) { bytes in
            bytes.writeJute(xid)
            bytes.writeJute(zxid)
            bytes.writeJute(error.rawValue)
            body(&bytes)
        }
    }

    /// A watch fires.
    mutating func event(_ kind: Int32, _ path: String, zxid: Int64 = -1) -> [SessionLine] {
        reply(Xid.event, zxid: zxid) { bytes in
            bytes.writeJute(kind)
            bytes.writeJute(Int32(3))
            bytes.writeJute(path)
        }
    }

    /// A frame arrives.
    mutating func receive(on connection: Int? = nil, _ write: (inout ByteBuffer) -> Void) -> [SessionLine] {
        lines(machine.received(ByteBuffer(write), on: connection ?? machine.connection, at: .at(now)))
    }

    mutating func garbage(on connection: Int? = nil) -> [SessionLine] {
        lines(machine.protocolError("what is that", on: connection ?? machine.connection, at: .at(now)))
    }

    /// A frame begins that is longer than allowed.
    mutating func overlong() -> [SessionLine] { lines(machine.overlong("5 MB", on: machine.connection, at: .at(now))) }

    /// Requests with the numbers that the test gives them.
    mutating func submit(_ operations: (Int, Operation)...) -> [SessionLine] {
        let requests = operations.map { Machine.Submission(operation: $1, watcher: nil, request: $0) }
        return lines(machine.submit(requests, at: .at(now)))
    }

    /// A request that sets a watch.
    mutating func submit(_ number: Int, _ operation: Operation, _ watcher: String) -> [SessionLine] {
        lines(machine.submit([.init(operation: operation, watcher: watcher, request: number)], at: .at(now)))
    }

    mutating func close() -> [SessionLine] { lines(machine.close(at: .at(now))) }

    /// The time comes at which the machine wants to be called, if there is one.
    mutating func wake() -> [SessionLine] {
        guard let wake = machine.nextWake else { return [] }
        now = max(now, Int(wake.offset / .milliseconds(1)))
        // What is less than a millisecond comes with the next one.
        if LeaseClock.Instant.at(now) < wake { now += 1 }
        return tick()
    }

    /// The machine is called now.
    mutating func tick() -> [SessionLine] { lines(machine.clockReached(.at(now))) }

    /// In milliseconds, rounded up.
    var nextWake: Int? {
        machine.nextWake.map { Int(($0.offset / .milliseconds(1)).rounded(.up)) }
    }

    // MARK: Shorter ways

    /// Has started, and sent its first handshake.
    static func handshaking(_ change: (inout SessionOptions) -> Void = { _ in }) -> Self {
        var script = Self(change)
        _ = script.start() + script.open()
        return script
    }

    /// Has the session 77.
    static func attached(timeout: Int32 = 10_000, _ change: (inout SessionOptions) -> Void = { _ in }) -> Self {
        var script = handshaking(change)
        _ = script.greet(timeout: timeout)
        return script
    }

    /// Has the session 77, in which "me" watches the data of `/a`.
    static func watching(_ change: (inout SessionOptions) -> Void = { _ in }) -> Self {
        var script = attached(change)
        script.watch(1)
        return script
    }

    /// Asks for a watch, which is answered with this number in transaction 50.
    mutating func watch(
        _ xid: Int32,
        _ operation: Operation = .getData(path: "/a", watch: true),
        by watcher: String = "me",
        _ error: ServerError = .ok
    ) {
        _ = submit(0, operation, watcher)
        _ = reply(xid, error, zxid: 50) { bytes in
            guard error == .ok else { return }
            // No data, or no children.
            if operation.code != .exists { bytes.writeJute(Int32(0)) }
            if operation.code != .getChildren { bytes.writeStat() }
        }
    }

    var isAttached: Bool { if case .attached = machine.phase { true } else { false } }
    var isConnecting: Bool { if case .connecting = machine.phase { true } else { false } }

    /// The connection ends, and there is another one that has sent its handshake.
    mutating func reconnect() -> [SessionLine] {
        _ = end()
        return open()
    }

    /// The servers are silent for so long that the session is given up: no server can be reached.
    mutating func lapse() -> [SessionLine] {
        _ = end()
        var lines: [SessionLine] = []
        while machine.session?.isGivenUp == false { lines += wake() }
        return lines
    }

    static func password(_ id: Int64) -> [UInt8] { (0..<16).map { UInt8(truncatingIfNeeded: id &+ $0) } }

    private func lines(_ effects: [Machine.Effect], isHandshake: Bool = false) -> [SessionLine] {
        effects.flatMap { SessionLine.lines($0, isHandshake: isHandshake) }
    }
}
