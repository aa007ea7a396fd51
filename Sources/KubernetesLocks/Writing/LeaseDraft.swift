import DistributedLocks

/// The next version of a Lease: a view without its expired entries, and the changes of one write.
struct LeaseDraft {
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

    /// The holders whose leases it restarts, as they were before.
    var renewed: [RecordEntry] {
        let written = Set(next.record.holders.filter { $0.stamp == stamp }.map(\.owner))
        return before.record.holders.filter { $0.state == .held && written.contains($0.owner) }
    }

    /// A write issues at most one token, and no change may follow that.
    var isFull: Bool { next.record.lastToken != before.record.lastToken }

    /// Returns whether the change has had an effect.
    mutating func apply(_ change: inout any AnyLeaseChange) -> Bool {
        let former = next
        change.apply(to: &next, write)
        return next != former
    }

    /// Offers a free lock to the first waiter.
    mutating func promote() throws(LockError) { try next.record.promote(write) }

    /// The body of the update.
    func replacing(_ object: LeaseObject) -> JSON {
        var annotation = next
        annotation.lastWrite = write.stamp
        rollCall?.apply(to: &annotation, write.stamp, at: time)
        return object.replaced(by: annotation, at: time)
    }
}
