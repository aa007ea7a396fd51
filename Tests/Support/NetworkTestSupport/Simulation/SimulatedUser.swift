public import DistributedLocks
import DistributedLocksTesting
public import HistoryChecking
import NIOCore
import TestSupport

/// A user that asks for a lock, holds it for a while, and releases it.
public final class SimulatedUser: CustomStringConvertible {
    /// How far the user has come.
    public enum Stage {
        case acquiring
        case held
        case returning
        case done
    }

    /// The number of the user's request in the history.
    public let number: LockEvent.RequestID
    /// The process of the user.
    public let process: StoreProcess
    /// The name of the lock.
    public let name: String
    /// How the user wants to hold it.
    public let mode: LockMode
    private let waitLimit: Duration?
    private let wanted: Duration
    private let options: LockOptions
    /// How far the user has come.
    public private(set) var stage = Stage.acquiring
    /// The token of the lease, once it was granted.
    public private(set) var token: FencingToken?
    /// The owner of the lease, once it was granted.
    public private(set) var owner: OwnerID?
    /// The same as text, for checks at each step.
    package private(set) var ownerText: String?
    private var lease: Lease?
    private var task: Task<Void, Never>?
    private var stay: Task<Void, Never>?
    /// Whether the user has stopped.
    private(set) var hasEnded = false

    /// Makes a user that has not begun; see ``StoreProcess/want(_:_:waitLimit:for:ttl:isKept:)``.
    init(
        _ process: StoreProcess,
        number: Int,
        name: String,
        mode: LockMode,
        options: LockOptions,
        waitLimit: Duration?,
        wanted: Duration
    ) {
        self.process = process
        self.number = number
        self.name = name
        self.mode = mode
        self.waitLimit = waitLimit
        self.wanted = wanted
        self.options = options
    }

    private var simulation: StoreSimulation { process.simulation }

    /// Whether the user relies on the lock.
    public var isLive: Bool {
        guard stage == .held, !process.isDead, let lease else { return false }
        return lease.state(at: process.now).isValid || simulation.userFlaw == .carriesOn
    }

    /// Why the lock was lost.
    public var loss: LossReason? {
        guard let lease, case .lost(let reason) = lease.state(at: process.now) else { return nil }
        return reason
    }

    /// Wants the lock from now on.
    func begin() {
        note("begins, \(mode), wait limit \(waitLimit.map { "\($0)" } ?? "for ever"), wanted for \(wanted)")
        let me = NIOLoopBound(self, eventLoop: process.eventLoop)
        task = Task(executorPreference: process.threads) { await me.value.run() }
    }

    /// The user no longer wants the lock.
    package func cancel() {
        note("is cancelled")
        simulation.checker.cancelling(self)
        task?.cancel()
    }

    /// Is about to be done with it, if the user has it.
    func endSoon() {
        guard stage == .held, simulation.userFlaw != .keepsForEver else { return }
        process.schedule(simulation.time(.zero...simulation.settings.leaseTime / 4)) { [self] in stay?.cancel() }
    }

    private func run() async {
        let checker = simulation.checker
        checker.asked(self, waitLimit == .zero ? .none : waitLimit == nil ? .unlimited : .limited)
        // The service's clock can lag behind `process.now`, and the timeout counts on it.
        let clock = process.service.clock
        let deadline = waitLimit.map { clock.now.advanced(by: $0) }
        do {
            if let lease = try await acquire() {
                await hold(lease)
            } else {
                note("cannot have it")
                checker.denied(self, "busy")
            }
        } catch {
            note("fails: \(error)")
            checker.denied(self, "\(error)")
            if deadline.map({ clock.now < $0 }) ?? true { checker.failedEarly(self, error) }
        }
        stage = .done
        lease = nil
        hasEnded = true
    }

    private func acquire() async throws -> Lease? {
        let lock = try process.service.lock(name, in: mode, options: options)
        guard waitLimit != .zero else { return try await lock.tryAcquire() }
        let me = NIOLoopBound(self, eventLoop: process.eventLoop)
        return try await lock.acquire(timeout: waitLimit) { _ in me.value.queued() }
    }

    private func queued() {
        note("waits in the queue")
        simulation.checker.queued(self)
    }

    private func hold(_ lease: Lease) async {
        let wasGranted = await use(lease)
        let outcome = await lease.release()
        if wasGranted { simulation.checker.released(self) }
        note("is given back: \(outcome)")
        if outcome == .released, !process.isDead { simulation.checker.ended(self) }
    }

    /// Relies on a lock for a while.
    ///
    /// - Returns: Whether the lock was held when it arrived.
    private func use(_ lease: Lease) async -> Bool {
        let (simulation, checker) = (simulation, simulation.checker)
        self.lease = lease
        token = lease.fencingToken
        (owner, ownerText) = (lease.owner, lease.owner.description)
        stage = .held
        note("is granted, token \(lease.fencingToken), owner \(lease.owner)")
        // It may have been lost already.
        let wasGranted = isLive && checker.granted(self, lease.fencingToken)
        if !wasGranted { checker.denied(self, "the lease had ended when it arrived") }
        if simulation.userFlaw == .keepsForEver, simulation.chance(10) { await wait(.seconds(1_000_000)) }
        await wait(simulation.isCalm ? min(wanted, simulation.settings.leaseTime / 20) : wanted)
        if wasGranted, isLive, simulation.changesModes, number % 2 == 0 {
            await changeMode(of: lease)
            await wait(simulation.isCalm ? .zero : wanted / 2)
        }
        if let loss, loss != .closed, simulation.plannedRun.troubles.isEmpty {
            simulation.violate("\(self) is lost in peace: \(loss)")
        }
        note("is released")
        stage = .returning
        if wasGranted { checker.releasing(self) }
        return wasGranted
    }

    /// The writer goes on as a reader; a reader goes on as the writer, if it can.
    private func changeMode(of lease: Lease) async {
        let checker = simulation.checker
        do {
            switch lease.mode {
            case .exclusive:
                note("continues as a reader")
                checker.record(.downgrading(number))
                try await lease.downgrade()
            case .shared:
                note("wants to be the writer")
                let isWriter = try await lease.tryUpgrade()
                note(isWriter ? "is the writer, token \(lease.fencingToken)" : "stays a reader")
                checker.recordLosses()
                guard isWriter, isLive else { return }
                token = lease.fencingToken
                checker.record(.upgraded(number, lease.fencingToken))
            case .permit: return
            }
        } catch {
            note("cannot change its mode: \(error)")
        }
    }

    private func wait(_ time: Duration) async {
        let clock = process.service.clock
        let stay = Task(executorPreference: process.threads) { (try? await clock.sleep(for: time)) ?? () }
        self.stay = stay
        await withTaskCancellationHandler {
            await stay.value
        } onCancel: {
            stay.cancel()
        }
    }

    /// The user in words.
    public var description: String { "claim \(number) of c\(process.number) on \(name)" }

    private func note(_ text: @autoclosure () -> String) { simulation.note("\(self): \(text())") }
}
