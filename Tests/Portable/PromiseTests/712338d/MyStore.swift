import DistributedLocks
import Synchronization

/// A store of another package, with every requirement of `LockStore` as it was at 712338d.
final class MyStore: LockStore {
    private static let servers = Mutex<[String: MemoryStore]>([:])

    private let base: any LockStore

    /// Another client of a server that is made when it is first named.
    init(connectingTo server: String) async throws {
        base = Self.servers.withLock { servers in
            let store = servers[server] ?? MemoryStore()
            servers[server] = store
            return store
        }
    }

    init(_ base: any LockStore) {
        self.base = base
    }

    var label: String { "mine:" }
    var clock: LeaseClock { base.clock }
    var capabilities: StoreCapabilities { base.capabilities }
    var executor: (any TaskExecutor)? { nil }

    func acquire(_ request: LockRequest) async throws -> Acquisition { try await base.acquire(request) }
    func renew(_ requests: [RenewalRequest]) async -> [Renewal] { await base.renew(requests) }
    func release(_ claim: LockClaim) async throws -> ClaimRemoval { try await base.release(claim) }

    func release(_ claim: LockClaim, after delay: Duration) async throws -> ClaimRemoval {
        try await base.release(claim, after: delay)
    }

    func detach(_ claim: LockClaim) { base.detach(claim) }

    func attach(_ request: RenewalRequest, token: FencingToken) async throws -> Grant? {
        try await base.attach(request, token: token)
    }

    func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        try await base.changeMode(of: claim, to: mode)
    }

    func status(of name: LockName) async throws -> LockStatus { try await base.status(of: name) }

    func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus {
        try await base.status(of: name, raising: signal)
    }

    func list() async throws -> [LockStatus] { try await base.list() }

    func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        try await base.forceRelease(name, from: condition)
    }

    func note(of name: LockName) async throws -> LockNote { try await base.note(of: name) }

    func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        try await base.writeNote(bytes, under: claim, keptFor: time)
    }

    func close() async { await base.close() }
}
