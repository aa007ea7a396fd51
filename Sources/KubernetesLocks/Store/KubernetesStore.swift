public import DistributedLocks
public import Logging
public import NIOCore
import NetworkSupport
import Synchronization

/// Locks in the Lease objects of a Kubernetes namespace.
///
/// Each name has one Lease, with its queue in an annotation. It suits leaders and jobs, with up to about 50 processes
/// for each name. Its Role needs the verbs `get`, `create`, `update` and `watch` on `leases`.
///
/// A client reads the Lease, changes the queue, and writes it back. The API server refuses that write if another one
/// came in between, so two clients cannot both take the lock.
public final class KubernetesStore: LockStore {
    /// The namespace, and the context if a kubeconfig is in use.
    public var label: String { api.label }
    /// The clock of deadlines.
    public var clock: LeaseClock { api.clock }
    /// All modes, in order, with leases from 1 s to 30 days.
    public let capabilities: StoreCapabilities
    /// The event loop of the connections. Tasks that run there must not block.
    public var executor: (any TaskExecutor)? { api.platform.executor }

    let api: APIClient
    let cache: LeaseCache
    let writer: LeaseWriter
    let monitor: ClaimMonitor
    let queue: QueueClient
    let namespace: NamespaceCheck
    /// When an observer was last denied its registration.
    let observerDenial = Mutex<LeaseClock.Instant?>(nil)
    private let shutdown: StoreShutdown

    /// Makes a store; connects when it is first used. A kubeconfig in YAML blocks this call while `kubectl` reads it.
    ///
    /// - Parameters:
    ///   - configuration: The cluster and the namespace.
    ///   - eventLoopGroup: SwiftNIO's shared group by default. Close the store before the group shuts down.
    ///   - clock: The clock of deadlines. It must follow real time.
    ///   - wallClock: Only for the times in a status, and for the expiry of a plugin's credentials.
    ///   - random: The source of identifiers and jitter.
    ///   - logger: Gets warnings for operators.
    /// - Throws: `LockError.invalid` for a configuration or a group that cannot work.
    public convenience init(
        _ configuration: KubernetesConfiguration = KubernetesConfiguration(),
        eventLoopGroup: (any EventLoopGroup)? = nil,
        clock: LeaseClock = .continuous,
        wallClock: WallClock = .system,
        random: RandomSource = .system,
        logger: Logger = .current
    ) throws(LockError) {
        let platform = try ClientPlatform(for: configuration, clock, random, logger, group: eventLoopGroup)
        try self.init(configuration, on: platform, wallClock: wallClock)
    }

    convenience init(_ configuration: KubernetesConfiguration, on platform: ClientPlatform, wallClock: WallClock)
        throws(LockError)
    {
        let cluster = try Cluster(configuration, clock: platform.clock)
        let credentials = CredentialCache(cluster, clock: platform.clock, wallClock: wallClock)
        self.init(APIClient(cluster, credentials, on: platform), wallClock)
    }

    /// Makes a store for `kubernetes:` or `kubernetes://namespace`.
    ///
    /// - Throws: `LockError.invalid` for a URL or a group that cannot work.
    public convenience init(_ url: String, eventLoopGroup: (any EventLoopGroup)? = nil, logger: Logger = .current)
        throws(LockError)
    {
        try self.init(KubernetesConfiguration(url: url), eventLoopGroup: eventLoopGroup, logger: logger)
    }

    init(_ api: APIClient, _ wallClock: WallClock) {
        var capabilities = StoreCapabilities.leasedQueue
        capabilities.lifetime = .expiring(.seconds(1) ... .seconds(30 * 86_400))
        capabilities.writesCompete = true
        self.api = api
        self.capabilities = capabilities
        cache = LeaseCache(api)
        namespace = NamespaceCheck(api)
        writer = LeaseWriter(cache, wallClock: wallClock)
        queue = QueueClient(api.cluster.configuration, on: api.platform, timers: api.timers)
        monitor = ClaimMonitor(writer, queue: queue)
        shutdown = StoreShutdown(on: api.platform)
    }

    deinit {
        disconnect()
    }

    /// Ends all waits, releases all claims, and closes the connections; see `LockStore.close`.
    public func close() async {
        await shutdown.run(release: releaseAll, disconnect: disconnect)
    }

    private func releaseAll() async {
        writer.beginClosing()
        monitor.close()
        let deadline = await queue.close(on: self)
        await writer.sweeper.finish(until: deadline)
    }

    private func disconnect() {
        writer.close()
        api.close()
    }

    /// Whether the server has served a request in the last two seconds.
    var isAnswering: Bool { api.health.lastAnswer.map { $0.duration(to: clock.now) < .seconds(2) } ?? false }

    func effort(for waitLimit: WaitLimit) -> AcquireEffort {
        AcquireEffort(waitLimit, now: clock.now, requestTimeout: api.cluster.configuration.requestTimeout)
    }

    /// Loads the credentials before a request's timeout begins, since a credential plugin may take longer than that. An
    /// error is ignored here: the request reports it.
    func awaitCredentials() async { _ = try? await api.credentials.credentials() }

    /// Turns the error of a change into one for users. A timeout says whether the server is silent or the Lease
    /// contended.
    func translate(_ error: any Error, _ name: LockName) -> any Error {
        guard let failure = error as? RequestFailure else { return error }
        guard failure == .overdue else { return failure.lockError(store: label) }
        let reason =
            isAnswering
            ? "no write to the Lease \(name.leaseName) has succeeded in time; writes are slow, or too many clients use it"
            : "\(api.cluster.address): no answer in time"
        return LockError.unreachable(store: label, reason: reason)
    }

    /// Waits for a submitted change, and lets the monitor act on the new version. Throws errors for users.
    func result<Value>(of change: SubmittedChange<Value>, _ name: LockName) async throws -> (
        value: Value, sent: LeaseClock.Instant
    ) {
        do {
            let result = try await change.outcome().get()
            monitor.review(name)
            return result
        } catch {
            throw translate(error, name)
        }
    }

    /// Changes the Lease of `name`. Returns the result of `body`, and the time just before its write was sent.
    func change<Value>(_ name: LockName, _ purpose: ChangePurpose = .holding, _ body: @escaping LeaseChange<Value>.Body)
        async throws -> (value: Value, sent: LeaseClock.Instant)
    {
        await awaitCredentials()
        try Task.checkCancellation()
        return try await result(of: writer.submit(name, purpose, body), name)
    }
}

extension KubernetesStore {
    package var connectWait: Duration { api.cluster.configuration.connectWait }
    package var requestTimeout: Duration { api.cluster.configuration.requestTimeout }

    package func awaitConnection(for name: LockName, waitLimit: WaitLimit) async throws {
        _ = try await api.credentials.credentials()
        try await api.connect(effort(for: waitLimit).connectionWait(at: clock.now))
    }

    package func lookupLimit(ofRequestAt start: LeaseClock.Instant) -> LeaseClock.Instant? {
        queue.lookups.limit(ofRequestAt: start)
    }

    /// The errors of a failover are all `unreachable`.
    package func isPartOfFailover(_ failure: LockError) -> Bool { false }
}
