import DistributedLocks

/// The next version of a Lease while it is being planned: the last known one without its expired entries, plus the
/// changes of one write.
///
/// A write issues at most one fencing token. The caller applies no further change once ``isFull`` is true.
struct LeaseDraft {
    /// The annotation without its expired entries, before any change.
    let before: Annotation
    private var next: Annotation
    private let write: LockRecord.Write
    /// An upper bound of the server's clock.
    private let time: UnixTime
    private let rollCall: RollCall?

    init(on view: LeaseView, client: UInt64, _ moment: WriterMachine.Moment) {
        before = view.live(at: moment.now)
        next = before
        time = view.server.latest(at: moment.now)
        rollCall = RollCall(on: view, by: client, moment)
        write = LockRecord.Write(
            client: client,
            stamp: RecordEntry.Stamp(write: before.lastWrite.write &+ 1, time: time),
            token: view.object?.nextToken(at: view.server.earliest(at: moment.now)) ?? FencingToken(rawValue: 1),
            wallTime: moment.wallTime,
            latency: moment.latency.low
        )
    }

    var stamp: RecordEntry.Stamp { write.stamp }
    var hasChanges: Bool { next != before }
    var changesHolders: Bool { next.record.holders != before.record.holders }

    /// The holders that this write renews, as they were before it.
    var renewed: [RecordEntry] {
        let written = Set(next.record.holders.filter { $0.stamp == stamp }.map(\.owner))
        return before.record.holders.filter { $0.state == .held && written.contains($0.owner) }
    }

    /// Whether the write has issued its one token, so that no change may follow.
    var isFull: Bool { next.record.lastToken != before.record.lastToken }

    /// Applies a change, and returns whether it has had an effect.
    mutating func apply(_ change: inout any AnyLeaseChange) -> Bool {
        let former = next
        change.apply(to: &next, write)
        return next != former
    }

    /// Offers a free lock to the first waiter.
    mutating func promote() throws(LockError) { try next.record.promote(write) }

    /// The body of the update that replaces `object`, including a roll call if one is due.
    func replacing(_ object: LeaseObject) -> JSON {
        var annotation = next
        annotation.lastWrite = write.stamp
        rollCall?.apply(to: &annotation, write.stamp, at: time)
        return object.replaced(by: annotation, at: time)
    }
}
