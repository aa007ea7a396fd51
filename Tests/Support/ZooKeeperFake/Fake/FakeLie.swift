/// A mistake that servers make on purpose, to see that tests find it: what a client relies on does not hold.
enum FakeLie: Hashable {
    /// Lists leave out the nodes of sessions that have no connection at the moment.
    case forgetsDisconnected
    /// Transactions that change nothing are answered by the replica, without the leader.
    case answersAlone
    /// A node is made twice if the reply about the first one gets lost.
    case repeatsLostCreation
    /// Requests on a connection that a session has left are carried out.
    case ignoresMoves
}
