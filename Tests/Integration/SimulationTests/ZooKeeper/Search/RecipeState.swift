@testable import ZooKeeperLocks

/// One state of the search: the server's nodes, and every client.
struct RecipeState: Hashable {
    enum Phase: Hashable {
        case new
        /// The contender sends requests, or waits for an event.
        case contending
        case holding
        case done
    }

    struct Client: Hashable {
        var phase = Phase.new
        /// A state of the ``ContenderTable``.
        var contender: Int
        /// The outcomes of those requests of the contender's step that the server has run.
        var outcomes: [ContenderTable.Outcome] = []
        /// A request of a lost connection. It can take effect until the client's next transaction.
        var lateRequest: Operation?
        /// The nodes whose watches have not fired.
        var watches: [String] = []
        /// `nil` says that the watches have ended with their session.
        var events: [WatchEvent?] = []
        var session: Int64 = 1
        var connection = 1
        /// Whether the server has ended the session, and the client does not know yet.
        var isExpired = false
    }

    var directory = LockDirectory()
    var clients: [Client]
    var faultsLeft: Int
    /// The highest tokens that were granted so far.
    var lastToken: Int64 = 0
    var lastWriterToken: Int64 = 0
}

/// What can happen to one client.
enum RecipeAction: CaseIterable {
    case begin
    /// The server runs the client's next request.
    case serve
    case readEvent
    /// A waiter reads its predecessor's node, as it does after a long wait and on each new connection.
    case checkPredecessor
    case release
    case timeOut
    case runLateRequest
    case noticeExpiry

    /// The connection breaks. The replies so far have arrived, and the remaining requests are lost.
    case loseRequests
    /// The server runs the next request, and all replies of this step are lost.
    case loseReplies
    /// The connection breaks while the next request is still on its way to the leader.
    case delayRequest
    /// A waiter's connection breaks. It sets its watches again, and gets its unread events as belated ones.
    case reconnect
    case expireSession
    /// The claim's task is cancelled, and the store deletes whatever nodes it has.
    case cancel

    var isFault: Bool {
        switch self {
        case .begin, .serve, .readEvent, .checkPredecessor, .release, .timeOut, .runLateRequest, .noticeExpiry: false
        case .loseRequests, .loseReplies, .delayRequest, .reconnect, .expireSession, .cancel: true
        }
    }
}

/// A property that the search has seen fail.
enum RecipeViolation: Error, Equatable {
    /// A claim holds the lock without its node, or while a conflicting one is ahead of it.
    case exclusion
    case tokenOrder
    /// A client has a node that it will never delete.
    case leak
    /// A claim waits, though nothing is in its way, and no event is coming.
    case lostWakeUp
    /// The contender has failed, or has asked for something that the search does not have.
    case unexpectedStep(ClaimStep)
}

/// A safeguard that the search removes between the contender and the server, to show that it is needed.
enum RecipeFlaw: CaseIterable {
    /// A `create` without a reply counts as not sent, so it is repeated without a search for its node.
    case retriesCreate
    /// The search for a lost node does not wait for requests of the former connection.
    case searchesWithoutBarrier
    /// A `delete` without a reply counts as done.
    case trustsLostDelete
    /// The watch of a node that is already gone never fires.
    case watchesMissingNode
    /// A waiter takes the lock when its predecessor is gone, even if that was only another waiter.
    case holdsWhenPredecessorLeaves
    /// A waiter is not told that its session has expired.
    case ignoresExpiry
    /// A grant is handed out although its session is no longer known to be alive.
    case grantsWithoutSession
    /// The token is the ID of the session, which says nothing about the order of grants.
    case tokenFromSession
}
