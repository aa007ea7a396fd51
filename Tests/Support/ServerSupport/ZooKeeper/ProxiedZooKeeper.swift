@testable import ZooKeeperFake

/// The protocol of ZooKeeper for a ``FaultProxy``: a reply has the xid of its request.
///
/// Replies to pings and to `auth` come out of order.
enum ProxiedZooKeeper: ProxiedProtocol {
    static func frame(takingFrom received: inout [UInt8]) -> ZooKeeperFrame? {
        ZooKeeperFrame(takingFrom: &received)
    }

    static func request(_ frame: ZooKeeperFrame, isFirst: Bool, connection: Int) -> ProxiedRequest {
        ProxiedRequest(frame, isFirst: isFirst, connection: connection)
    }

    /// The server sends nothing before it has answered the handshake, and that answer has no xid.
    static func isReply(_ frame: ZooKeeperFrame, to request: ProxiedRequest) -> Bool {
        request.operation == .handshake || request.xid == frame.int(at: 0)
    }

    static func reply(_ frame: ZooKeeperFrame, to request: ProxiedRequest?, connection: Int) -> ProxiedReply {
        ProxiedReply(frame, to: request, connection: connection)
    }
}

extension ZooKeeperFrame: ProxiedFrame {}
