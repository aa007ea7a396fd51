import Crypto
import Testing

@testable import PostgresLocks

@Suite struct SchemaVersionTests {
    private func digest(_ sql: String) -> String {
        String(hex: SHA256.hash(data: Array(sql.replacing(/--.*/, with: "").filter { !$0.isWhitespace }.utf8)))
    }

    /// An upgrade leaves a schema of the same version alone. So other SQL needs a new version.
    @Test func `The SQL of a version never changes, except for comments and layout`() throws {
        let digests = [2: "98f74ef9f6a3b0bb58a29e6001ece5472cedf2a63ea1367ab198d6a3176d0c23"]
        #expect(try digest(PostgresSchema().sql) == digests[PostgresSchema.version])
    }

    /// Databases do not repeat a step.
    @Test func `A step never changes`() {
        let digests = [1: "8a8f09033bae8949fd29c53dffb619313ae009963fb6d177ef97d48133bf1e43"]
        #expect(SchemaScript().steps.mapValues(digest) == digests)
    }
}
