import Crypto
import DistributedLocks
import Testing

@testable import PostgresLocks

/// Pins the SQL that the PostgreSQL store installs by its digests, so that no change of it goes without a new version.
@Suite struct SchemaVersionTests {
    private func digest(_ sql: String) -> String {
        String(hex: SHA256.hash(data: Array(sql.replacing(/--.*/, with: "").filter { !$0.isWhitespace }.utf8)))
    }

    /// An upgrade leaves a schema of the same version alone. So any change of the SQL needs a new version.
    @Test func `The SQL of a schema version never changes, except for comments and layout`() throws {
        let digests = [
            3: "f0be08d1d1eea03cb369c9604b8c30f303cc927130d1ce7afc48066d0e518c35",
            4: "d78038813492373d6d4b26273681cbfbb0b883895d13778f438a734665900403",
            5: "b5183c4504d3c5fbc4ddd704e10e718bab5922322eb98b0749df97b84c65f593",
            6: "76aa89ad11efa996ad1ef4984a65deb13028ee309b87613dde178f505df6a30c",
            7: "ccba24141c51f1e501674e62ed3e137b59298f6eef84620a6687366356a89b44",
            8: "dfc34fb965cbd635552c031a8cecc7a7ea8dc7dbacff3ecc14e14109585d7056",
        ]
        #expect(try digest(PostgresSchema().sql) == digests[PostgresSchema.version])
    }

    /// A database runs each migration step once, so it would never get a change to one.
    @Test func `The SQL of a table migration never changes`() {
        let digests = [
            1: "8a8f09033bae8949fd29c53dffb619313ae009963fb6d177ef97d48133bf1e43",
            3: "441ebd8e6fa065a1932c5f112783f5a79ce181a733a3fb2ec9ea0e97327198ce",
            4: "369cc0f383e5b15157e31018fe7acffd40b0c58a4bb2782aadabbcd0b522836c",
            8: "aed10af7496f7f8c38da63eab741723dc1c0fc88192d36b878d087ac341efe92",
        ]
        #expect(SchemaScript().steps.mapValues(digest) == digests)
    }
}
