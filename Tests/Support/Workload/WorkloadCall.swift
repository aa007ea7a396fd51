import DistributedLocks
import ServiceLifecycle
import ServiceLifecycleTestKit
import Synchronization

/// One task of a ``Workload``. It checks that its error describes what has happened.
package final class WorkloadCall: Sendable, CustomStringConvertible {
    /// A part of the API. A new feature gets a case here.
    package enum Kind: String, CaseIterable, Codable, Sendable {
        case lock, readWrite, semaphore, group, nested, pool, election, once, detached, holdLimits, sequence, history
        case following

        package var names: [String] {
            switch self {
            case .lock: ["job"]
            case .readWrite: ["table"]
            case .semaphore: ["slots"]
            case .group, .nested: ["job", "table"]
            case .pool: ["gpu", "gpu:pool:0", "gpu:pool:1", "gpu:pool:2", "gpu:pool"]
            case .election: ["leader"]
            case .once: ["daily", "periodic", "nightly"]
            case .detached: ["deploy", "stage"]
            case .holdLimits: ["kept"]
            case .sequence: ["release", "release:dlock-sequence", "backend"]
            case .history: ["audit", "audit:dlock-history"] + (0..<4).map { "audit:dlock-history-\($0)" }
            case .following: ["followed"]
            }
        }
    }

    struct BodyFailure: Error {}

    private struct Progress {
        var hasWorked = false
        var endsSlowly = false
        /// The leases that bodies have detached.
        var detached: [DetachedLease] = []
    }

    let kind: Kind
    let workload: Workload
    let random: RandomSource
    let timeout: Duration?
    let asked: Int64
    private let id: String
    private let shutdown = Mutex<(isWanted: Bool, trigger: GracefulShutdownTestTrigger?)>((false, nil))
    private let progress = Mutex(Progress())

    init(_ kind: Kind, in workload: Workload, _ random: RandomSource) {
        (self.kind, self.workload, self.random) = (kind, workload, random)
        (id, asked) = (workload.nextID(), workload.now())
        let limited = random.jitter(upTo: workload.settings.lease) + .milliseconds(1)
        timeout = [nil, nil, .zero, limited][Int(random.next() % 4)]
    }

    package var description: String { "call \(id) (\(kind), timeout \(timeout?.description ?? "none"))" }

    /// Every third call ends its wait on graceful shutdown, and every fifth goes next.
    var options: LockOptions {
        let canGoNext =
            workload.capabilities.supportsNext || kind == .pool && workload.capabilities.modes.contains(.shared)
        return LockOptions(cancelsWaitOnShutdown: idEnds(in: "147"), goesNext: canGoNext && idEnds(in: "37"))
    }

    /// A choice without a random number, so that recorded seeds keep their runs.
    func idEnds(in digits: String) -> Bool { id.last.map(digits.contains) ?? false }

    var service: LockService { workload.service }

    /// A random number below `count`.
    func draw(_ count: UInt64) -> UInt64 { random.next() % count }

    func violate(_ text: String) { workload.record(.violation("\(self): \(text)")) }

    /// Whether work under a lease has begun.
    var hasWorked: Bool { progress.withLock { $0.hasWorked } }

    /// Whether a body has ignored its cancellation.
    var endsSlowly: Bool { progress.withLock { $0.endsSlowly } }

    func noteWork() { progress.withLock { $0.hasWorked = true } }

    func noteSlowEnd() { progress.withLock { $0.endsSlowly = true } }

    /// The call continues under this lease after its body.
    func noteDetached(_ lease: DetachedLease) {
        workload.noteDetached([lease])
        progress.withLock { $0.detached.append(lease) }
    }

    func shutDown() {
        shutdown.withLock { state in
            state.isWanted = true
            return state.trigger
        }?.triggerGracefulShutdown()
    }

    func run() async {
        await testGracefulShutdown { trigger in
            shutdown.withLock { $0.trigger = trigger }
            if shutdown.withLock({ $0.isWanted }) { shutDown() }
            let start = service.clock.now
            do {
                try await perform()
                for lease in progress.withLock({ $0.detached }) { try await finishWork(under: lease) }
                workload.record(.ended(kind, outcome: "returned"))
            } catch {
                let (outcome, isPossible) = judge(error, after: start.duration(to: service.clock.now))
                if !isPossible { violate("the error does not describe what happened: \(error)") }
                workload.record(.ended(kind, outcome: outcome))
            }
        }
    }

    private func judge(_ error: any Error, after time: Duration) -> (outcome: String, isPossible: Bool) {
        let isHealthy = workload.settings.isHealthy
        switch error {
        case is BodyFailure: return ("threw", true)
        case is CancellationError:
            let obeysShutdown = kind == .election || options.cancelsWaitOnShutdown
            return ("cancelled", Task.isCancelled || obeysShutdown && Task.isShuttingDownGracefully)
        case let error as SupersededError: return ("superseded", error.supersededBy > error.sequence)
        case let error as JobFailedError: return ("job failed", error.run.hasFailed)
        case let error as OnceMarkError: return judge(error.reason, after: time)
        case LockError.busy: return ("busy", timeout == .zero)
        case LockError.timedOut: return ("timed out", timeout.map { .zero < $0 && $0 <= time } ?? false)
        case LockError.closed, LockError.lost(_, .closed): return ("closed", workload.isClosing)
        case LockError.lost(_, .heldTooLong): return ("lost", kind == .holdLimits)
        case LockError.lost(let name, let reason):
            if isHealthy { workload.record(.lost(name: name.text, asked...workload.now())) }
            return ("lost", !isHealthy || [.revoked, .removed, .ended].contains(reason))
        // A very short wait can end before the first connection is made.
        case LockError.unreachable where timeout.map { .zero < $0 && $0 <= min(time, .milliseconds(200)) } ?? false:
            return ("failed", true)
        // Any wait can, if the machine stalls.
        case LockError.unreachable(_, let reason) where reason.hasSuffix("was too short for this connection"):
            return ("failed", timeout.map { .zero < $0 && $0 <= time } ?? false)
        case LockError.unreachable, LockError.storeFailed, LockError.denied: return ("failed", !isHealthy)
        default: return ("failed", false)
        }
    }
}
