import DistributedLocks
import DistributedLocksTesting
import NIOCore
import NetworkTestSupport
import TestSupport

@testable import KubernetesLocks

/// Two API servers on one etcd: HTTP, watches, and what can go wrong with them.
final class FakeCluster: SimulatedServers {
    struct Server {
        var isDown = false
        /// It accepts requests, and serves them only after ``FakeCluster/resume(_:)``.
        var isStalled = false
        /// By how much its clock is ahead.
        var skew = Duration.zero
        /// The answer to every request.
        var refusal: FakeResponse?
        /// How late its watches get their events. They also begin in the past.
        var watchLag = Duration.zero
    }

    /// An admission webhook that delays each write.
    struct Webhook {
        let delay: Duration
        /// It is called before the version is compared, and again after a write that came first.
        var isMutating = false
    }

    /// What happens to one write.
    enum WriteFault {
        case cut(SimulatedCut.Moment)
        /// It is carried out after a delay. The client gets this answer before that, or none.
        case late(Duration, answer: FakeResponse?)
    }

    private final class Connection {
        let number: Int
        let server: Int
        var received = ByteBuffer()
        var watch: Watch?
        var stalledRequest: FakeRequest?

        init(_ number: Int, to server: Int) {
            self.number = number
            self.server = server
        }
    }

    private final class Watch {
        let request: FakeRequest
        var isSilent = false
        /// Events keep their order.
        var lastDelivery: LeaseClock.Instant

        init(_ request: FakeRequest, at now: LeaseClock.Instant) {
            self.request = request
            lastDelivery = now
        }
    }

    /// Midnight before 15 January 2027.
    static let epoch = UnixTime(microseconds: 1_799_971_200_000_000)

    var leases = FakeLeases()
    var servers = [Server(), Server()]
    var cuts = SimulatedCuts()
    var webhook: Webhook?
    /// For the next writes.
    var writeFaults: [WriteFault] = []
    var onChange: ((FakeLeases.Change) -> Void)?
    var onResponse: ((_ connection: Int, FakeRequest, FakeResponse) -> Void)?
    let coding: BodyCoding
    private var now = LeaseClock.Instant(offset: .zero)
    private var connections: [Connection] = []
    private var lastConnection = 0
    private var outputs: [SimulatedOutput] = []
    private var agenda: [(due: LeaseClock.Instant, action: (FakeCluster) -> Void)] = []

    init(coding: BodyCoding = BodyCoding()) { self.coding = coding }

    func time(on server: Int) -> UnixTime {
        UnixTime(microseconds: Self.epoch.microseconds + (now.offset + servers[server].skew).nanoseconds / 1_000)
    }

    // MARK: SimulatedServers

    var nextWake: LeaseClock.Instant? { agenda.first?.due }

    func advance(to instant: LeaseClock.Instant) {
        now = instant
        while let due = nextWake, due <= now { agenda.removeFirst().action(self) }
    }

    func connect(to server: Int) -> Int? {
        guard !servers[server].isDown else { return nil }
        lastConnection += 1
        connections.append(Connection(lastConnection, to: server))
        return lastConnection
    }

    func receive(_ bytes: ByteBuffer, on number: Int, at instant: LeaseClock.Instant) {
        advance(to: instant)
        guard let connection = connections.first(where: { $0.number == number }) else { return }
        connection.received.writeImmutableBuffer(bytes)
        if let request = FakeRequest(takingFrom: &connection.received, coding) { admit(request, on: connection) }
    }

    func clientClosed(_ number: Int) { connections.removeAll { $0.number == number } }

    func takeOutputs() -> [SimulatedOutput] { exchange(&outputs, with: []) }

    // MARK: Requests

    /// Carries a request out at once, and sends its events.
    @discardableResult
    func serve(_ request: FakeRequest, on server: Int = 0) -> FakeResponse {
        let count = leases.history.count
        let response = leases.serve(request, at: time(on: server))
        for change in leases.history[count...] {
            onChange?(change)
            for connection in connections {
                if let watch = connection.watch, let event = change.event(for: watch.request) {
                    send(event, on: connection)
                }
            }
        }
        return response
    }

    private func admit(_ request: FakeRequest, on connection: Connection) {
        let fault = request.isWrite ? writeFaults.popLast() : nil
        switch cuts.next().map(WriteFault.cut) ?? fault {
        case nil:
            handle(request, on: connection)
        case .cut(let moment):
            if moment == .beforeReply { close(connection) }
            if moment != .beforeDelivery { handle(request, on: connection) }
            close(connection)
        case .late(let delay, let answer):
            if let answer { respond(answer, to: request, on: connection) }
            schedule(after: delay) { $0.serve(request, on: connection.server) }
        }
    }

    private func handle(_ request: FakeRequest, on connection: Connection) {
        guard !servers[connection.server].isStalled else {
            connection.stalledRequest = request
            return
        }
        if let refusal = servers[connection.server].refusal { return respond(refusal, to: request, on: connection) }
        if request.isWatch { return beginWatch(request, on: connection) }
        guard request.isWrite, let webhook else { return answer(request, on: connection) }
        let wasRefused = leases.refusal(of: request) != nil
        if wasRefused, !webhook.isMutating { return answer(request, on: connection) }
        schedule(after: webhook.delay) { cluster in
            let isCalledAgain = webhook.isMutating && !wasRefused && cluster.leases.refusal(of: request) != nil
            cluster.schedule(after: isCalledAgain ? webhook.delay : .zero) { $0.answer(request, on: connection) }
        }
    }

    private func answer(_ request: FakeRequest, on connection: Connection) {
        respond(serve(request, on: connection.server), to: request, on: connection)
    }

    private func respond(_ response: FakeResponse, to request: FakeRequest, on connection: Connection) {
        onResponse?(connection.number, request, response)
        write(response.bytes(at: time(on: connection.server), coding), to: connection)
    }

    private func write(_ bytes: ByteBuffer, to connection: Connection) {
        guard connections.contains(where: { $0 === connection }) else { return }
        outputs.append(SimulatedOutput(connection: connection.number, kind: .bytes(bytes)))
    }

    private func close(_ connection: Connection) {
        guard connections.contains(where: { $0 === connection }) else { return }
        clientClosed(connection.number)
        outputs.append(SimulatedOutput(connection: connection.number, kind: .closed))
    }

    private func schedule(after delay: Duration, _ action: @escaping (FakeCluster) -> Void) {
        // The time of a simulation has whole nanoseconds.
        let due = now.advanced(by: .nanoseconds(delay.nanoseconds))
        agenda.insert((due, action), at: agenda.firstIndex { due < $0.due } ?? agenda.count)
    }

    // MARK: Watches

    private func beginWatch(_ request: FakeRequest, on connection: Connection) {
        let watch = Watch(request, at: now)
        connection.watch = watch
        write(FakeResponse.streamHead(at: time(on: connection.server)), to: connection)
        let missed = servers[connection.server].watchLag > .zero ? 8 : 0
        for (_, lease) in leases.objects(before: missed).sorted(by: { $0.key < $1.key }) where request.selects(lease) {
            send(["type": "ADDED", "object": lease], on: connection)
        }
        for event in leases.history.suffix(missed).compactMap({ $0.event(for: request) }) {
            send(event, on: connection)
        }
        schedule(after: .seconds(request.query["timeoutSeconds"].flatMap { Int($0) } ?? 1_800)) { cluster in
            if connection.watch === watch { cluster.endWatch(on: connection) }
        }
    }

    private func send(_ event: JSON, on connection: Connection) {
        guard let watch = connection.watch, !watch.isSilent else { return }
        watch.lastDelivery = max(watch.lastDelivery, now.advanced(by: servers[connection.server].watchLag))
        schedule(after: now.duration(to: watch.lastDelivery)) { cluster in
            if connection.watch === watch { cluster.write(event: event, to: connection) }
        }
    }

    private func write(event: JSON, to connection: Connection) {
        write(FakeResponse.chunk((coding.encode(event) ?? "") + "\n"), to: connection)
    }

    private func endWatch(on connection: Connection) {
        connection.watch = nil
        write(FakeResponse.chunk(""), to: connection)
    }

    // MARK: Faults

    /// The present watches of a server get no further events.
    func silenceWatches(on server: Int) {
        for connection in connections where connection.server == server { connection.watch?.isSilent = true }
    }

    /// Ends the watches of a server with 410.
    func expireWatches(on server: Int) {
        for connection in connections where connection.server == server && connection.watch != nil {
            write(event: ["type": "ERROR", "object": FakeResponse.failure(410, "Expired").body], to: connection)
            endWatch(on: connection)
        }
    }

    /// Ends a stall. The requests of closed connections are dropped.
    func resume(_ server: Int) {
        servers[server].isStalled = false
        for connection in connections where connection.server == server {
            if let request = connection.stalledRequest.take() { handle(request, on: connection) }
        }
    }

    func stop(_ server: Int) {
        servers[server].isDown = true
        for connection in connections where connection.server == server { close(connection) }
    }

    /// Stops all servers, which ends the writes in flight, and restores etcd.
    func restore(before count: Int) {
        for server in servers.indices { stop(server) }
        agenda = []
        leases.restore(before: count)
    }
}
