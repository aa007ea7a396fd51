import TestSupport

@testable import ServerSupport

extension TestPostgres {
    /// A primary, a standby, and the network between them.
    static func withPair(
        _ kind: PostgresKind = .system,
        isSynchronous: Bool,
        _ body: (TestPostgres, TestPostgres, StreamProxy) async throws -> Void
    ) async throws {
        let settings = isSynchronous ? ["synchronous_standby_names = '*'", "synchronous_commit = local"] : []
        try await TestPostgres.with(kind, .init(settings: settings + ["client_min_messages = error"])) { primary in
            try await primary.schema.install()
            let link = try StreamProxy(to: primary.port)
            defer { link.end() }
            try await TestPostgres.with(kind, .init(primary: link.port)) { standby in
                try await waitUntil("replication") {
                    try await primary.schema.sql("SELECT state FROM pg_stat_replication") == ["streaming"]
                }
                try await body(primary, standby, link)
            }
        }
    }
}
