import DistributedLocks
import NetworkSupport

/// A request for a script, with what ``ScriptCalls/run(_:until:)`` needs to route and retry it.
protocol RoutedRequest: ScriptRequest {
    /// The keys of the lock, or of the first of several in one hash slot.
    var keys: LockKeys { get }
    /// Their hash slot.
    var slot: Int { get }
    var options: RequestOptions { get }
    /// How long the server may be silent; see `ServerConfiguration.silenceLimit(for:)`.
    var silenceLimit: Duration? { get }
    /// The batches that it can join.
    var batch: ScriptBatch.Key? { get }
    /// A read right behind the script, whose keys the server tracks. Its reply is ignored.
    var trackedRead: RedisCommand? { get }
    /// Its place in a run of requests for one name.
    var turn: (any RequestTurn)? { get }

    /// Whether an answer means that waiters are in the way. All of them may have been dead, so the script then runs
    /// once more after an unfinished hand-over.
    func isObstructed(_ answer: Answer) -> Bool
}

extension RoutedRequest {
    var slot: Int { keys.slot }
    var silenceLimit: Duration? { nil }
    var batch: ScriptBatch.Key? { nil }
    var trackedRead: RedisCommand? { nil }
    var turn: (any RequestTurn)? { nil }
    func isObstructed(_ answer: Answer) -> Bool { false }
}

/// A request that no task waits for, and that hands no lock over; see ``ScriptCalls/start(_:)``.
///
/// One of its two methods is called once, on any thread. They must not block.
protocol PromptRequest: RoutedRequest {
    func answered(_ answer: Answer)
    func failed(_ error: any Error)
}

/// How a request is sent.
struct RequestOptions: OptionSet, Sendable {
    let rawValue: UInt8
    /// It is retried if the connection ends before the reply: it changes nothing, or the same as before.
    static let repeatable = Self(rawValue: 1)
    /// The server reports the next change of the keys that it reads.
    static let watching = Self(rawValue: 2)
    /// Its reply is a ``HandOverReply``.
    static let handsOver = Self(rawValue: 4)
    /// It can share a call with others; see ``RoutedRequest/batch``.
    static let batchable = Self(rawValue: 8)
    /// It does not wait for a connection.
    static let immediate = Self(rawValue: 16)
    /// It waits for the server's check for lost locks, so that it can hand a lock over.
    static let awaitsCheck = Self(rawValue: 32)

    func allowRetry(after failure: RequestFailure) -> Bool {
        failure.wasNotCarriedOut || contains(.repeatable) && failure.wasCutOff
    }
}
