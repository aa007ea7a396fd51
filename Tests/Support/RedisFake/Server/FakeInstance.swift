import DistributedLocksTesting
import NIOCore
import TestSupport

/// One server process.
final class FakeInstance {
    /// The number of the server, from 0.
    let index: Int
    unowned let redis: FakeRedis
    let keyspace = FakeKeyspace()
    let commands: [String: FakeCommand]
    var connections: [Int: FakeConnection] = [:]
    var troubles = FakeTroubles()
    var tracking = FakeTracking()
    /// Whether the process exists.
    var isRunning = true
    /// Whether the process does nothing, as one that was stopped, or has a long script to run.
    var isStalled = false
    /// By how many microseconds the wall clock is ahead of that of the others.
    var clockError: Int64 = 0
    /// When the process has started, in seconds of its wall clock.
    var startTime: Int64 = 0
    var startCount = 0
    /// These two count since the start.
    var evictedKeys = 0
    var hasFlushed = false
    /// The server that this one follows; `nil` for a primary.
    var primary: Int?
    /// What it knows, if it is a sentinel.
    var sentinel: FakeSentinel?
    var history = FakeReplicationHistory()
    /// The compiled scripts by their SHA-1.
    var functions: [String: Int32] = [:]
    /// Whether a client may be blocked in `WAIT`.
    var hasWaits = false
    /// How often keys have changed.
    var changes = 0
    /// What runs now.
    var running = Running()

    /// What a server knows of the command that it carries out.
    struct Running {
        /// The client.
        var connection: FakeConnection?
        /// Whether `ASKING` came before the command.
        var isAsking = false
        /// Whether the script has changed something.
        var hasWritten = false
        /// How many commands the script has carried out.
        var steps = 0
        /// Messages to the client itself, which come after the reply.
        var laterPushes: [FakeReply] = []
        /// What has changed, for the replicas.
        var changes: [FakeKeyspace.Change] = []
    }

    init(_ redis: FakeRedis, index: Int) {
        self.redis = redis
        self.index = index
        commands = redis.commands
        keyspace.onChange = { [unowned self] change in changed(change) }
    }

    /// The server's wall clock in microseconds since 1970.
    var wallMicroseconds: Int64 { redis.options.start + redis.now / 1_000 + clockError }

    /// Sets what keys expire by.
    func setClock() {
        keyspace.now = wallMicroseconds / 1_000
        keyspace.isFollowing = primary != nil
    }

    var takesWrites: Bool { isRunning && primary == nil }

    // MARK: Connections

    /// Bytes of a client have arrived.
    func receive(_ bytes: ByteBuffer, _ connection: FakeConnection) {
        connection.input.writeImmutableBuffer(bytes)
        process(connection)
    }

    /// Carries out what has arrived.
    func process(_ connection: FakeConnection) {
        while isRunning, !isStalled, connection.wait == nil, connections[connection.number] === connection {
            guard let words = connection.input.readCommand() else { return }
            serve(words, connection)
        }
    }

    /// Sends something to a client.
    func send(_ reply: FakeReply, to connection: FakeConnection) {
        redis.send(reply, to: connection)
    }

    /// Ends a connection.
    func close(_ connection: FakeConnection) {
        guard connections.removeValue(forKey: connection.number) != nil else { return }
        redis.closed(connection)
    }

    /// Ends a connection by its number (`CLIENT KILL`).
    ///
    /// - Returns: Whether there was one.
    func kill(_ number: Int) -> Bool {
        guard let connection = connections[number] else { return false }
        close(connection)
        return true
    }

    // MARK: Commands

    private func serve(_ words: [[UInt8]], _ connection: FakeConnection) {
        let cut = redis.cuts.next()
        let fault = redis.takeFault(words)
        guard fault?.action != .cutBefore, cut != .beforeDelivery else { return close(connection) }
        setClock()
        connection.commands += 1
        redis.onCommand?(words, connection)
        running = Running(connection: connection)
        var reply = FakeReply.nothing
        if case .fail(let text)? = fault?.action { reply = .error(text) } else { reply = answer(words, connection) }
        reply = redis.tamper(reply, words, connection)
        let later = running.laterPushes
        finish(connection)
        guard fault?.action != .cutAfter, cut != .beforeReply else { return close(connection) }
        connection.endsWithReply = cut == .afterReply
        if connection.wait == nil { send(reply, to: connection) }
        for push in later where connections[connection.number] != nil { send(push, to: connection) }
        if connection.wait == nil { answered(connection) }
    }

    /// A command was answered: the connection ends if it is cut there.
    func answered(_ connection: FakeConnection) {
        if connection.endsWithReply { close(connection) }
    }

    /// The replicas get what a command has changed.
    func finish(_ connection: FakeConnection?) {
        let changes = running.changes
        running = Running()
        guard !changes.isEmpty else { return }
        let offset = redis.replicate(changes, from: self)
        connection?.writeOffset = offset
    }

    /// Checks a command as a server does, and carries it out.
    private func answer(_ words: [[UInt8]], _ connection: FakeConnection) -> FakeReply {
        do throws(FakeRefusal) {
            let command = try checked(words)
            defer { if command.name != "client" { connection.isCaching = false } }
            running.isAsking = connection.isAsking
            connection.isAsking = false
            try checkSlot(of: command.keys(words), isAsking: running.isAsking)
            return carryOut(command, FakeCall(words: words, instance: self, connection: connection, isInScript: false))
        } catch {
            return error.reply
        }
    }

    /// Carries out a command that has been checked.
    func carryOut(_ command: FakeCommand, _ call: FakeCall) -> FakeReply {
        // Also keys of another type count as read.
        defer {
            if call.connection.isCaching, command.traits.contains(.reads) {
                remember(command.keys(call.words), call.connection)
            }
        }
        do {
            return try command.carryOut(call)
        } catch let refusal as FakeRefusal {
            return refusal.reply
        } catch {
            return .error("ERR \(error)")
        }
    }

    // MARK: Messages

    /// Sends a message to all who listen to a channel.
    ///
    /// - Returns: How many there are.
    func publish(_ text: [UInt8], on channel: [UInt8]) -> Int64 {
        var count: Int64 = 0
        for (_, connection) in connections.sorted(by: { $0.key < $1.key }) {
            if connection.channels.contains(channel) {
                push([.text("message"), .bulk(channel), .bulk(text)], to: connection)
                count += 1
            }
            for pattern in connection.patterns.sorted(by: { $0.lexicographicallyPrecedes($1) })
            where FakePattern(pattern).matches(channel) {
                push([.text("pmessage"), .bulk(pattern), .bulk(channel), .bulk(text)], to: connection)
                count += 1
            }
        }
        return count
    }

    private func push(_ message: [FakeReply], to connection: FakeConnection) {
        if connection === running.connection, redis.options.isReplyFirst {
            running.laterPushes.append(.push(message))
        } else {
            send(.push(message), to: connection)
        }
    }
}
