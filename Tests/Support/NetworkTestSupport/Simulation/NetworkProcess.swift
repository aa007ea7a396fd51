import DistributedLocks
public import DistributedLocksTesting
public import NIOCore
import NetworkSupport

/// A process of a ``NetworkSimulation``: its event loop is one of SwiftNIO, and ``dialer`` opens its connections.
open class NetworkProcess: SimulatedProcess {
    /// The process's end of a connection.
    private struct End {
        let receiver: TransportReceiver
        let promise: EventLoopPromise<any Transport>
        var isOpen = false
    }

    /// The event loop of the store.
    package let eventLoop: SimulatedEventLoop
    private let dialer: SimulatedDialer
    /// The connections that are open, or being opened.
    package private(set) var links: [NetworkLink] = []
    unowned let network: NetworkSimulation
    private var lastLink = 0
    /// The ends of connections, by their numbers.
    private var ends: [Int: End] = [:]

    /// Makes a process, and adds it to its simulation.
    ///
    /// - Parameters:
    ///   - network: The simulation.
    ///   - clock: The clock of the process.
    ///   - time: What the store and its timers run on.
    ///   - servers: How many servers there are.
    ///   - eventLoop: The event loop of the store.
    ///   - dialer: The dialer of the store.
    ///   - threads: The executor of the tasks of users.
    package init(
        _ network: NetworkSimulation,
        clock: SimulatedClock,
        time: ManualClock,
        servers: Int,
        eventLoop: SimulatedEventLoop,
        dialer: SimulatedDialer,
        threads: SimulatedThreads = SimulatedThreads()
    ) {
        self.network = network
        self.eventLoop = eventLoop
        self.dialer = dialer
        super.init(network, clock: clock, time: time, servers: servers, loop: eventLoop, threads: threads)
        dialer.serve(self)
    }

    /// A message from a server has arrived.
    ///
    /// - Returns: What the process hears; `nil` for nothing.
    open func heard(_ message: ByteBuffer, on link: Int) -> ByteBuffer? { message }

    /// The process sends bytes.
    ///
    /// - Returns: What is sent.
    open func sent(_ bytes: ByteBuffer, on link: Int) -> ByteBuffer { bytes }

    override open func die() {
        super.die()
        for link in links {
            if network.chance(50) { network.disconnect(link) } else { link.isCut = (true, true) }
        }
    }

    /// No further connection can be opened, for the end of a simulation.
    package func hangUp() { dialer.serve(nil) }

    /// Forgets all connections.
    package func forgetConnections() {
        ends = [:]
        links = []
    }

    // MARK: For the dialer

    func connect(to server: Int, _ receiver: TransportReceiver, _ promise: EventLoopPromise<any Transport>) {
        lastLink += 1
        let link = network.connect(self, lastLink, to: server)
        links.append(link)
        ends[link.number] = End(receiver: receiver, promise: promise)
    }

    func write(_ bytes: ByteBuffer, _ link: NetworkLink) {
        let bytes = sent(bytes, on: link.number)
        if bytes.readableBytes > 0 { network.write(bytes, link) }
    }

    func disconnect(_ link: NetworkLink) {
        network.disconnect(link)
        links.removeAll { $0 === link }
        let process = NIOLoopBound(self, eventLoop: eventLoop)
        let number = link.number
        let end = ConnectionFailure(.passing, "closed")
        eventLoop.execute { process.value.ends.removeValue(forKey: number)?.receiver.onEnd(end) }
    }

    // MARK: For the network

    /// A connection has been opened.
    func opened(_ link: NetworkLink) {
        inTurn(of: link) { process, link in
            process.ends[link.number]?.isOpen = true
            let transport = SimulatedTransport(
                process: NIOLoopBound(process, eventLoop: process.eventLoop),
                link: NIOLoopBound(link, eventLoop: process.eventLoop)
            )
            process.ends[link.number]?.promise.succeed(transport)
        }
    }

    /// A connection has ended, or could not be opened.
    func ended(_ link: NetworkLink, _ reason: String) {
        inTurn(of: link) { process, link in
            link.isOpen = false
            process.links.removeAll { $0 === link }
            guard let end = process.ends.removeValue(forKey: link.number) else { return }
            if end.isOpen {
                end.receiver.onEnd(ConnectionFailure(.passing, reason))
            } else {
                end.promise.fail(ConnectionFailure(.passing, reason))
            }
        }
    }

    /// A message has arrived.
    func received(_ message: ByteBuffer, _ link: NetworkLink) {
        guard let message = heard(message, on: link.number) else { return }
        inTurn(of: link) { process, link in process.ends[link.number]?.receiver.onBytes(message) }
    }

    /// What happens on a connection happens when the event loop comes to it, if the process still has that connection.
    private func inTurn(of link: NetworkLink, _ body: @escaping @Sendable (NetworkProcess, NetworkLink) -> Void) {
        let (process, link) = (NIOLoopBound(self, eventLoop: eventLoop), NIOLoopBound(link, eventLoop: eventLoop))
        eventLoop.execute {
            if link.value.isOpen { body(process.value, link.value) }
        }
    }
}
