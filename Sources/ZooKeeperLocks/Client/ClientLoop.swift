import DistributedLocks
import NIOCore
import NetworkSupport

/// Does what a ``SessionMachine`` wants: the one place where the machine meets sockets and timers. Lives on one event
/// loop.
final class ClientLoop {
    /// One request of a ``RequestBatch``.
    struct Request: Sendable {
        let batch: RequestBatch
        let index: Int

        /// The path whose nodes are to be listed, if a later list will do as well: nothing of the batch comes after it.
        var sharedPath: String? {
            guard index == batch.requests.count - 1, !batch.isAbsolute,
                case .getChildren(let path, watch: false) = batch.requests[index].0
            else { return nil }
            return path
        }

        var submission: SessionMachine<Request, Watch>.Submission {
            let (operation, watch) = batch.requests[index]
            return .init(operation: operation, watcher: watch, request: self, isAbsolute: batch.isAbsolute)
        }
    }

    /// The connection that is open, and what the machine calls it.
    private struct Link {
        let attempt: Int
        let number: Int
        let transport: any Transport
        let endpoint: Endpoint
        /// Whether the server has sent anything.
        var hasSpoken = false
        var hasServed = false
    }

    private(set) var machine: SessionMachine<Request, Watch>
    private var link: Link?
    private let reconnector: Reconnector<Void>
    private let configuration: ZooKeeperConfiguration
    private let clock: LeaseClock
    private let random: RandomSource
    private let timer: WakeTimer
    private var lastProof: (deadline: LeaseClock.Instant?, confirmed: LeaseClock.Instant?) = (nil, nil)
    private var lists = SharedLists<Request>()
    /// Gets the events of the session, in their order; to be set before ``start()``.
    weak var client: ZooKeeperClient?
    /// Called at the end, for a client that no longer exists.
    var onClosed: () -> Void = {}

    /// Where requests wait for a connection.
    var gate: ConnectionGate<Void> { reconnector.gate }

    /// Makes a loop that does nothing yet; see ``ZooKeeperClient``.
    init(
        _ configuration: ZooKeeperConfiguration,
        on platform: ClientPlatform,
        timers: Timers,
        onDenied: @escaping @Sendable (LockError) -> Void
    ) {
        self.configuration = configuration
        clock = platform.clock
        random = platform.random
        let names = platform.random.shuffled(configuration.serverNames)
        reconnector = Reconnector(configuration, names: names, on: platform, timers: timers, onDenied: onDenied)
        machine = SessionMachine(options: SessionOptions(configuration), now: clock.now)
        timer = WakeTimer(timers: timers, eventLoop: platform.executor.eventLoop)
        reconnector.longestPause = machine.times.shortestLease
        reconnector.owner = self
    }

    /// Begins to connect.
    func start() {
        perform(machine.start(at: clock.now))
    }

    /// Sends everything in one write.
    func submit(_ batches: [RequestBatch]) {
        var requests: [SessionMachine<Request, Watch>.Submission] = []
        requests.reserveCapacity(batches.count * 2)
        for batch in batches {
            for index in batch.requests.indices {
                let request = Request(batch: batch, index: index)
                if let path = request.sharedPath, !lists.wants(request, of: path) { continue }
                requests.append(request.submission)
            }
        }
        perform(machine.submit(requests, at: clock.now))
    }

    func forget(_ watch: Watch, at paths: [String]) {
        machine.forget(watch, at: paths)
    }

    func close() {
        perform(machine.close(at: clock.now))
    }

    private func perform(_ effects: [SessionEffect<Request, Watch>]) {
        // The receiver of an answer may look at the proof at once; but a new session is announced before its proof.
        if case .answered? = effects.first { tellProof() }
        for effect in effects { perform(effect) }
        tellProof()
        reschedule()
    }

    private func tellProof() {
        let proof = (deadline: machine.proof?.certainDeadline, confirmed: machine.proof?.lastConfirmed)
        guard proof != lastProof else { return }
        lastProof = proof
        client?.proved(until: proof.deadline, lastConfirmed: proof.confirmed)
    }

    private func perform(_ effect: SessionEffect<Request, Watch>) {
        switch effect {
        // It goes on by itself whenever a connection has ended.
        case .connect: reconnector.start()
        case .reconnect: if let link = link.take() { reconnector.again(link.attempt) }
        case .write(let bytes): link?.transport.write(bytes)
        case .disconnect(let number): if let link, link.number == number { link.transport.close() }
        case .answered(let request, let answer): answered(request, answer)
        case .failed(let request, let failure): ended(request, .failure(failure))
        case .notify(let watch, let event): watch.notify(event)
        case .attached(let info): attached(info)
        case .detached(let reason): detached(reason)
        case .expired(let id): client?.expired(id)
        case .attemptFailed(let failure):
            if let link = link.take() { reconnector.failed(link.attempt, failure.at("\(link.endpoint)")) }
        case .closed:
            timer.stop()
            link = nil
            reconnector.stop()
            client?.shut()
            onClosed()
        }
    }

    private func attached(_ info: SessionInfo) {
        guard let link else { return }
        // A holder has to have several attempts within its session.
        reconnector.longestPause = machine.times.shortestLease
        reconnector.greeted(link.attempt)
        client?.attached(info)
    }

    private func detached(_ reason: String) {
        guard let link = link.take() else { return }
        let failure = ConnectionFailure(.passing, reason).at("\(link.endpoint)")
        client?.detached(failure)
        reconnector.failed(link.attempt, failure)
    }

    private func answered(_ request: Request, _ answer: Answer) {
        if let link, !link.hasServed {
            self.link?.hasServed = true
            reconnector.served()
        }
        if !ended(request, .success(answer)) { forgetWatch(of: request) }
    }

    /// A request has its outcome, and so have those that share it.
    ///
    /// - Returns: Whether the request still waited for it.
    @discardableResult
    private func ended(_ request: Request, _ outcome: RequestBatch.Outcome) -> Bool {
        guard let path = request.sharedPath else { return request.batch.finish(request.index, outcome) }
        let (same, next) = lists.ended(request, of: path)
        let outcome = same.isEmpty ? outcome : outcome.map(\.shared)
        let isFirst = request.batch.finish(request.index, outcome)
        for other in same { other.batch.finish(other.index, outcome) }
        if let next { perform(machine.submit([next.submission], at: clock.now)) }
        return isFirst
    }

    /// Nothing waits for the request that has set a watch.
    private func forgetWatch(of request: Request) {
        let (operation, watch) = request.batch.requests[request.index]
        if let watch { machine.forget(watch, at: operation.watchedPaths) }
    }

    private func reschedule() {
        timer.set(at: machine.nextWake) { self.woken() }
    }

    private func woken() {
        let now = clock.now
        // It may have been put off since the timer was set.
        if let wanted = machine.nextWake, wanted <= now { return perform(machine.clockReached(now)) }
        reschedule()
    }
}

extension ClientLoop.Request: Identifiable {
    /// The batch: only its last request may share an answer.
    var id: ObjectIdentifier { ObjectIdentifier(batch) }
}

extension ClientLoop: ConnectionOwner {
    func receiver(of link: Int) -> TransportReceiver {
        let reader = FrameReader(limit: configuration.limits.frameLength)
        return TransportReceiver(
            onBytes: { [weak self] in self?.received($0, reader, on: link) },
            onEnd: { [weak self] in self?.ended(link, $0) }
        )
    }

    func greet(_ link: Int, on transport: any Transport, at endpoint: Endpoint, as credentials: ServerCredentials?) {
        do {
            if let credentials, let user = credentials.user {
                prepareLogin(user: user, password: try credentials.secret.current())
            }
        } catch {
            // The password could be read when the store was opened; its file may be being exchanged.
            return reconnector.failed(link, ConnectionFailure(.passing, "\(error)").at("\(endpoint)"))
        }
        self.link = Link(attempt: link, number: machine.connection, transport: transport, endpoint: endpoint)
        perform(machine.opened(machine.connection, at: clock.now))
    }

    private func prepareLogin(user: String, password: String) {
        switch configuration.authentication {
        case .digest: machine.options.digest = Array("\(user):\(password)".utf8)
        case .sasl:
            let nonce = "\(random.next())-\(random.next())"
            machine.options.sasl = DigestMD5(user: user, password: password, clientNonce: nonce)
        }
    }

    func dropped(_ link: Int) {
        guard let dropped = self.link, dropped.attempt == link else { return }
        self.link = nil
        perform(machine.abandoned(dropped.number))
    }

    private func received(_ bytes: ByteBuffer, _ reader: FrameReader, on attempt: Int) {
        if let link, link.attempt == attempt, !link.hasSpoken {
            self.link?.hasSpoken = true
            reconnector.heard(attempt)
        }
        client?.heard()
        reader.decoder.append(bytes)
        do {
            // What comes after something that ends the connection does not count.
            while let link, link.attempt == attempt, let frame = try reader.decoder.next() {
                perform(machine.received(frame, on: link.number, at: clock.now))
            }
            if let link, link.attempt == attempt, reader.decoder.pending > 0 {
                machine.receiving(on: link.number, at: clock.now)
            }
        } catch {
            guard let link, link.attempt == attempt else { return }
            if case JuteError.badFrame(let length, let limit) = error, length > limit {
                perform(machine.overlong("\(error)", on: link.number, at: clock.now))
            } else {
                perform(machine.protocolError("\(error)", on: link.number, at: clock.now))
            }
        }
    }

    private func ended(_ attempt: Int, _ failure: ConnectionFailure) {
        guard let link, link.attempt == attempt else { return }
        perform(machine.ended(link.number, failure.reason, isReset: failure.isReset, at: clock.now))
    }
}

/// Where the bytes of one connection become frames.
private final class FrameReader {
    var decoder: FrameDecoder

    init(limit: Int) { decoder = FrameDecoder(limit: limit) }
}
