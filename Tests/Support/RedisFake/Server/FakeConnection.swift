import NIOCore
import TestSupport

/// A connection of a client, as its server knows it.
final class FakeConnection {
    let number: Int
    /// The server, from 0.
    let server: Int
    /// The version of the protocol.
    var version = 2
    var name = ""
    var channels: Set<[UInt8]> = []
    var patterns: Set<[UInt8]> = []
    /// Whether the client wants to hear of changed keys (`CLIENT TRACKING ON OPTIN`).
    var isTracking = false
    /// Whether the next command's keys are to be remembered (`CLIENT CACHING YES`).
    var isCaching = false
    /// Whether the next command may be one for a slot that is being imported (`ASKING`).
    var isAsking = false
    /// How many commands were read from the client.
    var commands = 0
    /// What has arrived and was not understood yet.
    var input = ByteBuffer()
    /// Until when, and for how many replicas, `WAIT` waits.
    var wait: (replicas: Int64, offset: Int, until: Int64?)?
    /// Whether the connection ends once the command that is carried out has been answered.
    var endsWithReply = false
    /// The offset of the client's last write.
    var writeOffset = 0

    init(number: Int, server: Int) {
        self.number = number
        self.server = server
    }

    /// The address of the client, as the server sees it.
    var address: String { "10.0.0.1:\(10_000 + number)" }

    /// How many channels and patterns the client listens to.
    var subscriptionCount: Int { channels.count + patterns.count }
}
