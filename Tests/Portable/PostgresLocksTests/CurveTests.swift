import DistributedLocks
import PostgresLocks
import Testing

@Suite struct CurveTests {
    @Test func `TLS to PostgreSQL prefers the curve P-256`() throws {
        let configuration = try PostgresConfiguration(url: "postgres://app@db1/shop?sslmode=require")
        #expect(configuration.tls?.prefersP256 == true)
    }
}
