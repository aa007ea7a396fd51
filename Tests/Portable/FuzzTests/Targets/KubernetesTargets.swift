import DistributedLocks

@testable import KubernetesLocks

extension FuzzTarget {
    /// An event of a watch, or the annotation of a Lease.
    static let leases = FuzzTarget(name: "leases") { bytes in
        let text = String(decoding: bytes, as: UTF8.self)
        let (now, time) = (LeaseClock.Instant(offset: .zero), UnixTime(httpDate: text) ?? UnixTime(microseconds: 0))
        if let annotation = try? Annotation(parsing: text) {
            try require(Annotation(parsing: annotation.text) == annotation, "an annotation is read as written")
        }
        guard case .changed(let object) = WatchEvent(JSON(parsing: bytes) ?? .null) else { return }
        let server = ServerClock(date: time, sent: now, received: now)
        let view = LeaseView(object.annotation.name, object, after: nil, server: server, margin: .seconds(10), at: now)
        let write = LockRecord.Write(
            client: 1,
            stamp: .init(write: 0, time: time),
            token: object.nextToken(at: time),
            wallTime: time
        )
        var next = view.live(at: now)
        let entry = RecordEntry(OwnerID(high: .max, low: .max), .exclusive, Holder())
        guard next.record[entry.owner] == nil else { return }
        if case .granted = try next.record.ask(entry, ttl: .seconds(1), write) {
            try require(view.status(at: now).isIdle, "only a free lock is granted")
        }
        _ = object.isGarbage(at: time, margin: nil)
        try require(
            object.replaced(by: next, at: time)["metadata"]["uid"] == object.metadata["uid"],
            "a write has the uid"
        )
    }
}
