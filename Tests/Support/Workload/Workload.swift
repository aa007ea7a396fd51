package import DistributedLocks
import DistributedLocksTesting
import Logging
import ServiceLifecycle
import Synchronization

/// Concurrent tasks that call the API of one service at random. Schedules, simulations and chaos runs drive it, and
/// pass its events to a ``BodyChecker``.
package final class Workload: Sendable {
    /// What the driver promises.
    package struct Settings: Sendable {
        /// The length of a lease. Holds and timeouts are fractions of it.
        let lease: Duration
        var kinds = WorkloadCall.Kind.allCases
        /// How long the cancellation of a body may lag behind its loss, since threads are delayed.
        package var cancellationDelay: Duration
        /// Whether the servers and the network have no faults, and answer quickly.
        package var isHealthy = false
        /// Whether no waiter can lose its place, even if ``isHealthy`` is not promised.
        var keepsPlaces = false
        /// The threads of a simulation. There nothing can happen between two statements.
        package var executor: (any TaskExecutor)?

        /// With a seed, only some kinds of calls are made, so that they meet in a short run.
        package init(lease: Duration, focus seed: UInt64? = nil) {
            (self.lease, cancellationDelay) = (lease, lease * 20)
            guard var random = seed.map(SeededGenerator.init) else { return }
            kinds = Array(kinds.shuffled(using: &random).prefix(Int.random(in: 1...4, using: &random)))
        }

        /// For a store in which waiters keep their places: calls of one kind, whose order is checked.
        package mutating func checkOrder(of kind: WorkloadCall.Kind) {
            kinds = [kind]
            keepsPlaces = true
        }
    }

    private struct State {
        var calls: [(call: WorkloadCall, task: Task<Void, Never>)] = []
        var lastID = 0
        var isClosing = false
        var detached: Set<OwnerID> = []
    }

    /// The names of all locks that it uses.
    package static let names = Set(WorkloadCall.Kind.allCases.flatMap(\.names)).sorted()

    let service: LockService
    let capabilities: StoreCapabilities
    let settings: Settings
    let now: @Sendable () -> Int64
    let record: @Sendable (WorkloadEvent) -> Void
    private let process: String
    private let state = Mutex(State())

    /// Makes a workload without calls. `process` has to be unique, and the label of the service's holder.
    package init(
        _ service: LockService,
        process: String,
        _ settings: Settings,
        now: @escaping @Sendable () -> Int64,
        record: @escaping @Sendable (WorkloadEvent) -> Void
    ) {
        (self.service, self.process, self.settings, self.now, self.record) = (service, process, settings, now, record)
        capabilities = service.capabilities
    }

    /// The calls that have not ended.
    package var pending: [String] { state.withLock { $0.calls }.map(\.call.description) }

    /// Those of them that a closed service has to end at once.
    package var pendingWithoutExcuse: [String] {
        state.withLock { $0.calls }.filter { !$0.call.endsSlowly }.map(\.call.description)
    }

    /// Whether a call that has worked under a lease has not ended.
    package var hasWork: Bool { state.withLock { $0.calls }.contains { $0.call.hasWorked } }

    var isClosing: Bool { state.withLock { $0.isClosing } }

    /// Starts a call, cancels one, or shuts one down gracefully. At most `limit` calls run at a time.
    package func step(seed: UInt64, limit: Int = .max) {
        var random = SeededGenerator(seed: seed)
        let calls = state.withLock { $0.calls }
        switch (Int.random(in: 0..<12, using: &random), calls.randomElement(using: &random)) {
        case (0, let running?): running.task.cancel()
        case (1, let running?): running.call.shutDown()
        case _ where calls.count < limit:
            let kind = settings.kinds[Int.random(in: settings.kinds.indices, using: &random)]
            start(WorkloadCall(kind, in: self, RandomSource(random)))
        default: break
        }
    }

    /// Begins a graceful shutdown, after which all calls end by themselves.
    package func shutDown() { for running in state.withLock({ $0.calls }) { running.call.shutDown() } }

    /// Closes the service under its calls.
    package func close() async {
        state.withLock { $0.isClosing = true }
        await service.close()
        // As in a group that lists the locks last.
        for running in state.withLock({ $0.calls }) where running.call.isService { running.call.shutDown() }
    }

    /// Runs the service and its calls in a service group in which another service fails. That cancels all of them.
    package func failServiceGroup() async {
        state.withLock { $0.isClosing = true }
        let logger = Logger(label: process) { _ in SwiftLogNoOpLogHandler() }
        try? await ServiceGroup(services: [service, FailingService(workload: self)], logger: logger).run()
    }

    fileprivate func cancelCalls() { for running in state.withLock({ $0.calls }) { running.task.cancel() } }

    /// After ``close()`` on a healthy store: reports the claims that another service still sees.
    package func checkClaims(from observer: LockService) async throws {
        let detached = state.withLock { $0.detached }
        for name in Set(settings.kinds.flatMap(\.names)).sorted() {
            let status = try await observer.status(of: name)
            let holders = WorkloadCall.Kind.holdLimits.names.contains(name) ? [] : status.holders
            for claim in holders + status.waiters
            where claim.holder.label == process && claim.owner.map(detached.contains) != true {
                record(.violation("\(process) is closed, and its claim on \(name) is left"))
            }
        }
    }

    func nextID() -> String {
        state.withLock { state in
            state.lastID += 1
            return "\(process)/\(state.lastID)"
        }
    }

    func noteDetached(_ leases: [DetachedLease]) { state.withLock { $0.detached.formUnion(leases.map(\.owner)) } }

    private func start(_ call: WorkloadCall) {
        state.withLock { state in
            let task = Task.detached(executorPreference: settings.executor) {
                await call.run()
                self.state.withLock { $0.calls.removeAll { $0.call === call } }
            }
            state.calls.append((call, task))
        }
    }
}

/// Stands for the services that make the calls, and for one that fails.
private struct FailingService: Service {
    let workload: Workload

    func run() async throws {
        workload.cancelCalls()
        throw WorkloadCall.BodyFailure()
    }
}
