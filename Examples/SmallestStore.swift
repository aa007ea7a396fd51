public import DistributedLocks
import Synchronization

/// The smallest store: exclusive locks in the memory of one process, in no order. It passes the conformance suite.
///
/// It shows what every store has to do; docs/internals/writing-a-store.md has what else a store can do.
public final class SmallestStore: LockStore {
    private struct State {
        var holders: [LockName: LockStatus.Participant] = [:]
        var lastToken: UInt64 = 0
        var isClosed = false
    }

    /// The name of the store in messages and metrics.
    public let label = "smallest:"
    /// The clock of all deadlines.
    public let clock = LeaseClock.continuous
    /// What the store supports. `LockService` refuses everything else before it asks the store.
    public let capabilities = StoreCapabilities(
        modes: [.exclusive],
        ordering: .unordered,
        lifetime: .process,
        listsNames: false,
        forcesRelease: false,
        signalsLoss: false
    )
    private let state = Mutex(State())

    /// Makes a store in which nothing is locked.
    public init() {}

    /// Asks for the name again and again, until the wait limit.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        while true {
            if let token = try take(request) {
                return .granted(Grant(claim: request.claim, token: token, validity: .unlimited))
            }
            let now = clock.now
            var next = now.advanced(by: .milliseconds(10))
            switch request.waitLimit {
            case .unlimited: break
            case .until(let end) where now < end: next = min(next, end)
            case .until, .none: return .unavailable(Contention(holders: holders(of: request.claim.name).map(\.holder)))
            }
            try await clock.sleep(until: next)  // throws at once when the task is cancelled
        }
    }

    /// Takes the name in one step, unless another claim (request for a lock) holds it. The owner is a claim's random
    /// ID, so a request that is repeated, since its answer was lost, gets the same fencing token.
    private func take(_ request: LockRequest) throws -> FencingToken? {
        try state.withLock { state in
            if state.isClosed { throw LockError.closed(store: label) }
            let (name, owner) = (request.claim.name, request.claim.owner)
            if let present = state.holders[name] { return present.owner == owner ? present.token : nil }
            state.lastToken += 1
            let token = FencingToken(rawValue: state.lastToken)
            state.holders[name] = .init(holder: request.holder, mode: .exclusive, owner: owner, token: token)
            return token
        }
    }

    /// Releases the lock only if this owner holds it.
    public func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        state.withLock { state in
            guard state.holders[claim.name]?.owner == claim.owner else { return .notFound }
            state.holders[claim.name] = nil
            return .removed
        }
    }

    /// Names the holder. There are no waiters that it could name.
    public func status(of name: LockName) async throws -> LockStatus {
        LockStatus(name: name, holders: holders(of: name))
    }

    /// Gives up everything; waiters notice it when they ask again.
    public func close() async {
        state.withLock { $0 = State(lastToken: $0.lastToken, isClosed: true) }
    }

    private func holders(of name: LockName) -> [LockStatus.Participant] {
        state.withLock { $0.holders[name].map { [$0] } ?? [] }
    }
}
