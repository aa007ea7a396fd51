package import NIOCore
package import NetworkSupport

/// Opens the connections of a ``NetworkProcess``. The servers are called `s0`, `s1`, and so on.
package final class SimulatedDialer: Dialer {
    private let process: NIOLoopBoundBox<NetworkProcess?>
    private let eventLoop: SimulatedEventLoop

    /// Makes a dialer that serves no process yet.
    package init(_ eventLoop: SimulatedEventLoop) {
        self.eventLoop = eventLoop
        process = NIOLoopBoundBox(nil, eventLoop: eventLoop)
    }

    /// The process that has the connections; `nil` once it has ended.
    func serve(_ process: NetworkProcess?) { self.process.value = process }

    package func resolve(_ name: ServerName) -> EventLoopFuture<[Endpoint]> {
        eventLoop.makeSucceededFuture([Endpoint(name: name)])
    }

    package func open(_ endpoint: Endpoint, _ receiver: TransportReceiver) -> EventLoopFuture<any Transport> {
        let promise = eventLoop.makePromise(of: (any Transport).self)
        guard let process = process.value, case .host(let name) = endpoint.name,
            let server = Int(name.host.dropFirst())
        else {
            promise.fail(ChannelError.connectPending)
            return promise.futureResult
        }
        process.connect(to: server, receiver, promise)
        return promise.futureResult
    }
}

/// An open connection of a ``NetworkProcess``.
struct SimulatedTransport: Transport {
    let process: NIOLoopBound<NetworkProcess>
    let link: NIOLoopBound<NetworkLink>

    func write(_ bytes: ByteBuffer) { process.value.write(bytes, link.value) }

    func close() { process.value.disconnect(link.value) }
}
