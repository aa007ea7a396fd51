public import DistributedLocks
public import DistributedLocksTesting
public import NIOCore

/// A simulation whose processes speak to servers through the seam of the drivers (`Dialer`, `Transport`).
open class NetworkSimulation: Simulation {
    package let servers: any SimulatedServers
    /// The open connections, by the servers' numbers.
    private var links: [Int: NetworkLink] = [:]

    package init(_ servers: any SimulatedServers, seed: UInt64, isTraced: Bool) {
        self.servers = servers
        super.init(seed: seed, isTraced: isTraced)
    }

    /// How long faults last as a rule, and how long it takes at most until a side hears of a cut.
    package var faultTime: Duration = .seconds(1)

    // MARK: For subclasses

    /// Bytes or the end of a connection that no process has: a client of the simulation itself.
    open func take(_ output: SimulatedOutput) {}

    /// Whether a connection may end between these messages.
    open func mayEnd(within messages: [ByteBuffer]) -> Bool { true }

    /// Whether connections also end in the middle of a message, of which a part arrives.
    open var cutsMessages: Bool { false }

    /// How much of a message still arrives when the connection ends in the middle of it.
    private func remnant(of message: ByteBuffer) -> ByteBuffer {
        message.getSlice(at: message.readerIndex, length: number(0...message.readableBytes)) ?? ByteBuffer()
    }

    override open var serverWake: LeaseClock.Instant? { servers.nextWake }

    override open func advanceServers() { servers.advance(to: instant) }

    // MARK: From processes to servers

    /// A process opens a connection.
    func connect(_ process: NetworkProcess, _ number: Int, to server: Int) -> NetworkLink {
        let link = NetworkLink(process, number: number, to: server)
        link.send(up: { self.arrive(link) })
        return link
    }

    private func arrive(_ link: NetworkLink) {
        link.connection = servers.connect(to: link.server)
        guard let connection = link.connection else {
            return link.send(down: { link.owner.ended(link, "connection refused") })
        }
        links[connection] = link
        link.send(down: { link.owner.opened(link) })
    }

    /// A process sends bytes.
    func write(_ bytes: ByteBuffer, _ link: NetworkLink) {
        if link.endsInNextWrite {
            link.endsInNextWrite = false
            let part = remnant(of: bytes)
            return link.send(up: {
                link.isCut = (true, true)
                if let connection = link.connection { self.servers.receive(part, on: connection, at: self.instant) }
                self.after(self.time(.zero...self.faultTime)) { self.close(link) }
                self.after(self.time(.zero...self.faultTime / 8)) { link.owner.ended(link, "reset") }
            })
        }
        link.send(up: {
            guard let connection = link.connection else { return }
            self.servers.receive(bytes, on: connection, at: self.instant)
        })
    }

    /// A process closes a connection; what it has sent before arrives before.
    func disconnect(_ link: NetworkLink) {
        link.isOpen = false
        link.send(up: { self.close(link) })
    }

    private func close(_ link: NetworkLink) {
        guard let connection = link.connection else { return }
        links[connection] = nil
        servers.clientClosed(connection)
    }

    // MARK: From servers to processes

    override open func deliver() {
        let outputs = servers.takeOutputs()
        guard !outputs.isEmpty else { return }
        var batch: [ByteBuffer] = []
        var current: Int?
        for output in outputs {
            if output.connection != current {
                flush(&batch, current)
                current = output.connection
            }
            switch output.kind {
            case .bytes(let bytes): batch.append(bytes)
            case .closed:
                flush(&batch, current)
                finish(output.connection)
            }
            take(output)
        }
        flush(&batch, current)
    }

    private func finish(_ connection: Int) {
        guard let link = links.removeValue(forKey: connection) else { return }
        link.send(down: { link.owner.ended(link, "closed by the server") })
    }

    private func flush(_ batch: inout [ByteBuffer], _ connection: Int?) {
        defer { batch = [] }
        guard !batch.isEmpty, let connection, let link = links[connection] else { return }
        let messages = batch
        link.send(down: { self.receive(messages, link) })
    }

    private func receive(_ messages: [ByteBuffer], _ link: NetworkLink) {
        for message in messages {
            if let left = link.messagesLeft {
                guard left > 0, mayEnd(within: messages) else {
                    link.isCut = (true, true)
                    after(time(.zero...faultTime)) { self.close(link) }
                    if cutsMessages { link.owner.received(remnant(of: message), link) }
                    return link.owner.ended(link, "reset in the middle")
                }
                link.messagesLeft = left - 1
            }
            link.owner.received(message, link)
        }
    }

    // MARK: Faults

    /// The connections that faults can end.
    package var openLinks: [NetworkLink] {
        processes.compactMap { $0 as? NetworkProcess }.filter { !$0.isDead }.flatMap(\.links)
            .filter { $0.isOpen && $0.connection != nil }
    }

    /// Ends a connection at once, and both sides hear of it.
    func reset(_ link: NetworkLink) {
        link.isCut = (true, true)
        close(link)
        link.owner.ended(link, "reset")
    }

    /// Ends a connection somehow. Either side hears of that sooner or later, or never.
    package func cut(_ link: NetworkLink) {
        let kind = number(0...(cutsMessages ? 6 : 5))
        note("cut c\(link.process.number)#\(link.number), kind \(kind)")
        switch kind {
        case 0, 1:
            link.isCut = (true, true)
            after(time(.zero...faultTime)) { self.close(link) }
            after(time(.zero...faultTime / 8)) { link.owner.ended(link, "reset") }
        case 2: link.isCut = (true, true)
        case 3: link.isCut.up = true
        case 4: link.isCut.down = true
        case 6: link.endsInNextWrite = true
        default: link.messagesLeft = number(0...2)
        }
    }
}
