import TestSupport

extension TestRedisServer {
    /// Runs sentinels as long as the body runs, one for each list of lines for its file (without `sentinel`).
    static func withSentinels(_ files: [[String]], _ body: ([TestRedisServer]) async throws -> Void) async throws {
        guard let lines = files.first else { return try await body([]) }
        let sentinel = try await onFreePorts {
            let sentinel = try TestRedisServer(.system, .init(role: .sentinel))
            try sentinel.folder.write(lines.map { "sentinel \($0)\n" }.joined(), to: sentinelFile)
            try await sentinel.start()
            return sentinel
        }
        try await withCleanup({ try await sentinel.kill() }) {
            try await withSentinels(Array(files.dropFirst())) { try await body([sentinel] + $0) }
        }
    }

    /// The line with which a sentinel watches this server.
    var monitorLine: String { "monitor \(TestSentinels.name) \(host) \(port) 2" }

    /// Points a sentinel at another primary, as an operator does.
    func repoint(to primary: TestRedisServer) async throws {
        try await must("SENTINEL", "REMOVE", TestSentinels.name)
        try await must("SENTINEL", "MONITOR", TestSentinels.name, primary.host, "\(primary.port)", "2")
    }
}
