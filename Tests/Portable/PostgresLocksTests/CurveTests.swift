import DistributedLocks
import PostgresLocks
import Testing

/// By default PostgreSQL before version 18 has no other curve than P-256, so the client offers that before X25519.
@Suite struct CurveTests {
    @Test func `TLS to PostgreSQL prefers the curve P-256`() throws {
        let configuration = try PostgresConfiguration(url: "postgres://app@db1/shop?sslmode=require")
        #expect(configuration.tls?.prefersP256 == true)
    }
}
