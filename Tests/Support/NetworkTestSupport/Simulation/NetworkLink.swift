package import DistributedLocksTesting

/// A connection of a ``NetworkProcess``.
package final class NetworkLink: SimulatedLink {
    /// After how many more messages the process sees the end of the connection.
    package var messagesLeft: Int?
    /// Whether the connection ends in the middle of what the process sends next.
    package var endsInNextWrite = false
    /// The process.
    let owner: NetworkProcess

    init(_ owner: NetworkProcess, number: Int, to server: Int) {
        self.owner = owner
        super.init(owner.network, owner, number: number, to: server)
    }
}
