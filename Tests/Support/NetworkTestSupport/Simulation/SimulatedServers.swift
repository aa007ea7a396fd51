package import DistributedLocks
package import DistributedLocksTesting
public import NIOCore

/// The servers of a ``NetworkSimulation``: without I/O, and with the time of the simulation.
package protocol SimulatedServers: AnyObject {
    /// When ``advance(to:)`` has something to do, if nothing arrives before; `nil` for never.
    var nextWake: LeaseClock.Instant? { get }

    /// The requests with which connections end.
    var cuts: SimulatedCuts { get set }

    /// Lets time pass.
    func advance(to instant: LeaseClock.Instant)

    /// Opens a connection.
    ///
    /// - Parameter server: The server, from 0.
    /// - Returns: The number of the connection; `nil` if no server listens there.
    func connect(to server: Int) -> Int?

    /// Bytes have arrived on a connection.
    func receive(_ bytes: ByteBuffer, on connection: Int, at instant: LeaseClock.Instant)

    /// The client has closed a connection.
    func clientClosed(_ connection: Int)

    /// Takes out everything that has come out since the last call, in its order.
    func takeOutputs() -> [SimulatedOutput]
}

/// What ``SimulatedServers`` do to one of their connections.
public struct SimulatedOutput {
    /// What it is.
    public enum Kind {
        /// The server sends bytes: one message, whole.
        case bytes(ByteBuffer)
        /// The server closes the connection. Nothing comes after that.
        case closed
    }

    /// The number of the connection.
    public let connection: Int
    /// What the server does to it.
    public let kind: Kind

    /// Makes an output.
    public init(connection: Int, kind: Kind) {
        self.connection = connection
        self.kind = kind
    }
}
