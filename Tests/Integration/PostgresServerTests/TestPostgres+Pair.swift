import TestSupport

@testable import ServerSupport

extension TestPostgres {
    /// A primary, a standby, and the network between them.
    static func withPair(
        _ kind: PostgresKind = .system,
        isSynchronous: Bool,
        slot: String? = nil,
        _ body: (TestPostgres, TestPostgres, StreamProxy) async throws -> Void
    ) async throws {
        // Only the requests of locks wait for the standby, so the schema can be installed before there is one.
        let settings = isSynchronous ? ["synchronous_standby_names = '*'", "synchronous_commit = local"] : []
        // A client must get the warning of a cancelled wait for the standby even so.
        let silence = "client_min_messages = error"
        try await TestPostgres.with(kind, .init(settings: settings + [silence])) { primary in
            try await primary.schema.install()
            try await primary.withStandby(kind, slot: slot) { try await body(primary, $0, $1) }
        }
    }
}
