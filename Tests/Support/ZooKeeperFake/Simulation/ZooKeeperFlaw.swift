/// A deliberate mistake, to see that it is found.
enum ZooKeeperFlaw: String, CaseIterable {
    // MARK: Of users and their processes

    /// The clocks of processes stand still half of the time, so that they believe in their leases for too long.
    case slowClock
    /// A holder that has lost its lock goes on as if it still held the lock.
    case carriesOn
    /// A lock is never given back.
    case keepsForEver

    // MARK: Of the store, see ``FlawedStore``

    /// Leases count for a second longer than the session is known to live.
    case lateDeadline
    /// Leases count for the session timeout from the moment in which the answer arrived.
    case deadlineFromArrival
    /// The token of a claim is read when it is asked for, and not when it is granted.
    case earlyToken
    /// The token is the number of the node, which begins anew with its directory.
    case tokenBeginsAnew
    /// A withdrawal that was not answered is not repeated.
    case withdrawsOnce
    /// Holders do not learn that their locks were lost, neither at once nor with a renewal.
    case tellsNoLoss

    // MARK: Of the client's protocol, see ``FlawedWire``

    /// Processes get no events of nodes that they watch.
    case deaf
    /// A process misses an event that arrives together with something else.
    case missesWakeUp
    /// The reply to one creation is taken for the reply to another.
    case mixesReplies
    /// Watches are not set again on a new connection.
    case setsNoWatchAgain
    /// The answer that a session has expired is taken for the answer that it goes on.
    case ignoresExpiry
    /// Nodes do not go with their sessions.
    case persistentNodes

    // MARK: Of the servers, see ``FakeLie``

    /// Servers say that they have deleted nodes, and have not.
    case deletesNothing
    /// Servers end sessions before their time.
    case endsSessions
    /// Who has no connection at the moment counts as dead: its successor is granted too early.
    case forgetsDisconnected
    /// Transactions without effect do not go through the leader.
    case answersAlone
    /// A creation is repeated whose reply was lost.
    case repeatsLostCreation
    /// Late copies of requests are carried out, on connections that the session has left.
    case ignoresMoves

    /// The seed with which the search begins, so that it does not take long: it showed the flaw when this was written.
    /// After a change of the protocol a seed can make another run; the search then takes longer, and finds a later
    /// seed.
    var firstSeed: UInt64 {
        switch self {
        case .carriesOn, .tellsNoLoss, .keepsForEver: 6
        case .tokenBeginsAnew, .persistentNodes: 1
        case .forgetsDisconnected: 8
        case .mixesReplies: 16
        case .setsNoWatchAgain: 13
        case .slowClock: 10
        case .withdrawsOnce: 12
        case .lateDeadline: 56
        case .repeatsLostCreation: 156
        case .deadlineFromArrival: 396
        case .answersAlone: 258
        case .ignoresMoves: 1_589
        default: 0
        }
    }

    /// Whether the flaw shows when waiters have not been served for a long time: runs with short session timeouts take
    /// less time.
    var showsInTheEnd: Bool {
        switch self {
        case .keepsForEver, .deaf, .missesWakeUp, .ignoresExpiry: true
        default: false
        }
    }

    /// What the servers do wrong.
    var lies: Set<FakeLie> {
        switch self {
        case .forgetsDisconnected: [.forgetsDisconnected]
        case .answersAlone: [.answersAlone]
        case .repeatsLostCreation: [.repeatsLostCreation]
        case .ignoresMoves: [.ignoresMoves]
        default: []
        }
    }
}
