import DequeModule
import DistributedLocks

/// What a ``SessionMachine`` knows of the connection to which its session is attached.
struct Attachment<Request: Sendable, Watcher: Hashable & Sendable>: Sendable {
    /// A request that has been sent and not been answered. Servers answer requests in the order in which they were
    /// sent.
    struct Pending: Sendable {
        let xid: Int32
        let submission: SessionMachine<Request, Watcher>.Submission
        let chroot: Chroot
        let sent: LeaseClock.Instant
    }

    /// The requests that have not been answered, in the order in which they were sent.
    var pending: Deque<Pending> = []
    /// When the pings were sent that have not been answered.
    var pings: Deque<LeaseClock.Instant> = []
    /// When the credentials were sent that the server has not accepted yet; `nil` once it has, or without any.
    var unprovedSince: LeaseClock.Instant?
    /// How many portions of watches were sent and have not been answered.
    var unsetPortions = 0
    /// The watchers of requests that set several watches and have not been answered. Their events come before the
    /// answer.
    var settingWatchers: Set<Watcher> = []
    /// When anything was sent last.
    var lastSent: LeaseClock.Instant
    /// When an answer, or a part of one, arrived last; `nil` if none has. Pings do not count, which servers answer out
    /// of turn.
    var lastHeard: LeaseClock.Instant?

    /// Since when the server owes an answer and is silent; `nil` if it owes none.
    var owedSince: LeaseClock.Instant? {
        var earliest = pending.first?.sent
        for sent in [pings.first, unprovedSince] {
            if let sent { earliest = min(earliest ?? sent, sent) }
        }
        // Many answers, or long ones, may be on their way before the one that is owed for the longest time.
        return earliest.map { max($0, lastHeard ?? $0) }
    }

    /// Whether to ping the server if nothing else is sent: not while it is silent. An answer that takes long must not
    /// keep the server from hearing of the client.
    var mayPing: Bool {
        guard let last = pings.last else { return true }
        return lastHeard.map { last < $0 } ?? false
    }
}
