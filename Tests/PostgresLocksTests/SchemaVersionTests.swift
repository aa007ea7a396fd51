import Crypto
import Testing

@testable import PostgresLocks

@Suite struct SchemaVersionTests {
    /// Databases keep what was installed. So other SQL needs a new version, a migration, and a test on the former
    /// schema.
    @Test func `The SQL of a version never changes, except for comments and layout`() throws {
        let code = try PostgresSchema().sql.replacing(/--.*/, with: "").filter { !$0.isWhitespace }
        let digests = [1: "7dc84a7d72e42e8485364e14ce34ffb203d5ec34676696c3bd2b7dfc90a3f808"]
        #expect(String(hex: SHA256.hash(data: Array(code.utf8))) == digests[PostgresSchema.version])
    }
}
