import DistributedLocks
import Testing

/// A program's own protocol for one kind of pool, with the signatures of 0.3.0.
private protocol Devices {
    func withResource<Result: Sendable>(
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) (Int, Lease) async throws -> Result
    ) async throws -> Result
    func withResource<Result: Sendable>(
        until deadline: ContinuousClock.Instant,
        _ body: sending @escaping @isolated(any) (Int, Lease) async throws -> Result
    ) async throws -> Result
    func withResources<Result: Sendable>(
        count: Int,
        timeout: Duration?,
        _ body: sending @escaping @isolated(any) ([Int], LeaseGroup) async throws -> Result
    ) async throws -> Result
}

private struct DefaultIsWitness: Error {}

/// The usual way to give requirements default arguments. A real program calls the requirement here, which never ends if
/// this method is its witness.
extension Devices {
    func withResource<Result: Sendable>(
        timeout: Duration? = nil,
        _ body: sending @escaping @isolated(any) (Int, Lease) async throws -> Result
    ) async throws -> Result {
        throw DefaultIsWitness()
    }

    func withResource<Result: Sendable>(
        until deadline: ContinuousClock.Instant = .now + .seconds(60),
        _ body: sending @escaping @isolated(any) (Int, Lease) async throws -> Result
    ) async throws -> Result {
        throw DefaultIsWitness()
    }

    func withResources<Result: Sendable>(
        count: Int,
        timeout: Duration? = nil,
        _ body: sending @escaping @isolated(any) ([Int], LeaseGroup) async throws -> Result
    ) async throws -> Result {
        throw DefaultIsWitness()
    }
}

extension ResourcePool<Int>: Devices {}

@Suite struct OwnPool030Promises {
    @Test func `The methods of a pool satisfy a protocol that has default arguments`() async throws {
        let pool: any Devices = try LockService(MemoryStore()).pool("gpu", of: [7])
        #expect(try await pool.withResource(timeout: nil) { gpu, _ in gpu } == 7)
        #expect(try await pool.withResource(until: .now + .seconds(60)) { gpu, _ in gpu } == 7)
        #expect(try await pool.withResources(count: 1, timeout: .seconds(60)) { gpus, _ in gpus } == [7])
    }
}
