import DistributedLocks
import NIOCore
import NetworkSupport
import Testing

@testable import NetworkTestSupport
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite struct OvertakenRefusalTests {
    @Test func `A refusal of the greeting is reported although the connection ends with it`() async throws {
        let eventLoop = EventLoops.next()
        let dialer = RefusingDialer(eventLoop: eventLoop, refusal: "-ERR max number of clients reached\r\n")
        let configuration = try RedisConfiguration(url: "redis://db")
        let store = RedisStore(configuration, on: ClientPlatform(dialer, eventLoop: eventLoop))
        let error = await LockError.thrown { try await store.acquire(RedisScene.request(.none)) }
        #expect("\(error as Any)".contains("max number of clients reached"), "\(error as Any)")
        await store.close()
    }
}

/// Opens connections to a server that answers the first bytes with a refusal and the end of the connection, in one turn
/// of the event loop: no task can run between the two.
private struct RefusingDialer: Dialer {
    let eventLoop: any EventLoop
    let refusal: String

    func resolve(_ name: ServerName) -> EventLoopFuture<[Endpoint]> {
        eventLoop.makeSucceededFuture([Endpoint(name: name)])
    }

    func open(_ endpoint: Endpoint, _ receiver: TransportReceiver) -> EventLoopFuture<any Transport> {
        let receiver = NIOLoopBound(receiver, eventLoop: eventLoop)
        return eventLoop.makeSucceededFuture(
            RefusingTransport(eventLoop: eventLoop, refusal: refusal, receiver: receiver)
        )
    }
}

private struct RefusingTransport: Transport {
    let eventLoop: any EventLoop
    let refusal: String
    let receiver: NIOLoopBound<TransportReceiver>

    func write(_ bytes: ByteBuffer) {
        eventLoop.execute {
            receiver.value.onBytes(ByteBuffer(string: refusal))
            receiver.value.onEnd(ConnectionFailure(.passing, "the server closed the connection"))
        }
    }

    func close() {}
}
