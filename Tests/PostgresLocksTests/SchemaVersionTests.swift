import Crypto
import Testing

@testable import PostgresLocks

@Suite struct SchemaVersionTests {
    /// Databases keep what was installed. So other SQL needs a new version, a migration, and a test on the former
    /// schema.
    @Test func `The SQL of a version never changes, except for comments and layout`() throws {
        let code = try PostgresSchema().sql.replacing(/--.*/, with: "").filter { !$0.isWhitespace }
        let digests = [1: "7a97c050b9fd702552fa379e1644f4d1eb1898ea4bd728d67a3fb3c346ba6007"]
        #expect(String(hex: SHA256.hash(data: Array(code.utf8))) == digests[PostgresSchema.version])
    }
}
