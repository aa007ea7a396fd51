import TestSupport

extension FakeInstance {
    /// The reply to HELLO.
    func introduction(of connection: FakeConnection) -> FakeReply {
        .map([
            .text("server"), .text("redis"), .text("version"), .text(redis.options.version), .text("proto"),
            .integer(Int64(connection.version)), .text("id"), .integer(Int64(connection.number)), .text("mode"),
            .text(mode), .text("role"), .text(primary == nil ? "master" : "replica"), .text("modules"),
            .array([]),
        ])
    }

    private var mode: String {
        sentinel != nil ? "sentinel" : redis.options.topology == .cluster ? "cluster" : "standalone"
    }

    /// The reply to INFO SERVER.
    var serverInformation: String {
        let uptime = wallMicroseconds / 1_000_000 - startTime
        return
            "# Server\r\nredis_version:\(redis.options.version)\r\nredis_mode:standalone\r\n"
            + "run_id:\(index)f\(startCount)\r\nuptime_in_seconds:\(uptime)"
    }

    /// The reply to INFO.
    var information: String {
        if let sentinel { return "# Sentinel\r\nsentinel_tilt:\(sentinel.isTilted ? 1 : 0)\r\n" }
        return [
            serverInformation, "# Clients",
            "connected_clients:\(connections.count)", "# Replication", "role:\(primary == nil ? "master" : "slave")",
            "connected_slaves:\(redis.replicas(of: self).count)", "master_replid:\(history.current)",
            "master_replid2:\(history.former)", "master_repl_offset:\(redis.offset(of: self))",
            "# Persistence", "aof_enabled:1", "# Memory", "maxmemory:\(redis.options.canEvict ? 1 << 30 : 0)",
            "maxmemory_policy:volatile-lru", "# Stats", "evicted_keys:\(evictedKeys)", "",
        ].joined(separator: "\r\n")
    }

    /// The reply to INFO COMMANDSTATS.
    var commandStatistics: String { "# Commandstats\r\n" + (hasFlushed ? "cmdstat_flushall:calls=1\r\n" : "") }

    /// Removes all keys.
    func flushAll() {
        hasFlushed = true
        running.changes += keyspace.keys.map { FakeKeyspace.Change(key: $0, entry: nil) }
        keyspace.replaceAll()
        changes += 1
        invalidateAll()
    }

    /// Removes a key for lack of memory.
    func evict(_ key: [UInt8]) {
        evictedKeys += 1
        drop(key)
    }

    /// Removes a key without a command.
    func drop(_ key: [UInt8]) {
        setClock()
        keyspace.drop(key)
        finish(nil)
    }

    /// Removes the keys that have expired.
    func dropExpired() {
        guard isRunning, !isStalled, primary == nil else { return }
        setClock()
        keyspace.dropExpired()
        finish(nil)
    }

    /// Waits for the replicas to have what the client has written.
    func wait(for count: Int64, timeout: Int64, _ connection: FakeConnection) -> FakeReply {
        let confirmed = redis.confirmations(of: connection.writeOffset, self)
        if confirmed >= count { return .integer(confirmed) }
        let end = timeout == 0 ? nil : redis.now + timeout * 1_000_000
        hasWaits = true
        connection.wait = (count, connection.writeOffset, end)
        return .nothing
    }

    /// Ends the waits whose replicas have confirmed, or whose time has expired.
    func endWaits() {
        guard hasWaits else { return }
        defer { hasWaits = connections.values.contains { $0.wait != nil } }
        guard isRunning, !isStalled else { return }
        for (_, connection) in connections.sorted(by: { $0.key < $1.key }) {
            guard let wait = connection.wait else { continue }
            let confirmed = redis.confirmations(of: wait.offset, self)
            guard confirmed >= wait.replicas || wait.until.map({ $0 <= redis.now }) ?? false else { continue }
            connection.wait = nil
            send(.integer(confirmed), to: connection)
            answered(connection)
            process(connection)
        }
    }
}
