import DistributedLocks
import NetworkSupport

/// One version of a Kubernetes Lease: parses its JSON, and builds the JSON of the next version.
///
/// The lock's state is in the annotation. `spec` mirrors our holders, so that a leader election of client-go on the
/// same Lease sees them. If `spec.holderIdentity` is not what this package wrote, another program has changed it. Our
/// holders are then ousted, and the new identity counts as a foreign holder, whose `spec` is left alone.
struct LeaseObject: Sendable {
    /// Marks the Leases that we have created. Its value divides them into groups for the sweep.
    static let createdLabel = "dlock/created"
    static let groups: UInt64 = 16
    /// The server derives the field manager from the user agent, so `managedFields` tells our writes from foreign ones.
    static let userAgent = "dlock"
    private static let wakePrefix = "wake.dlock/"

    let json: JSON
    let version: UInt64
    private(set) var annotation: Annotation

    var metadata: JSON { json["metadata"] }

    init(_ json: JSON) throws(LeaseProblem) {
        let metadata = json["metadata"]
        guard let version = metadata["resourceVersion"].string.flatMap({ UInt64($0) }), version < 1 << 62,
            metadata["uid"].string != nil, let name = try? LockName(metadata["name"].string ?? "")
        else { throw .malformed }
        (self.json, self.version, annotation) = (json, version, Annotation(name: name))
        if let text = metadata["annotations"][Annotation.key].string {
            annotation = try Annotation(parsing: text)
            guard annotation.name.leaseName == name.text else { throw .otherName }
        }
        let identity = json["spec"]["holderIdentity"].string
        guard identity != annotation.identity else { return }
        let foreigner = identity.map(foreignHolder)
        annotation.record.oust(by: foreigner)
    }

    /// The body that creates a Lease. It has no claim: a creation names no version, so the server would accept a late
    /// copy of it after a deletion.
    static func empty(_ name: LockName) -> JSON {
        let labels: JSON = [createdLabel: "\(name.bytes.digest % groups)"]
        let annotations: JSON = [Annotation.key: .string(Annotation(name: name).text)]
        return ["metadata": ["name": .string(name.leaseName), "labels": labels, "annotations": annotations]]
    }

    /// The label that the watch of `client` selects.
    static func wakeLabel(of client: UInt64) -> String { wakePrefix + String(client, radix: 16) }

    /// Whether changes of this Lease reach the watch of `client`.
    func wakes(_ client: UInt64) -> Bool { metadata["labels"][Self.wakeLabel(of: client)] != .null }

    /// The fencing token that the next write may issue. It exceeds the last one even if that is lost: the version keeps
    /// rising after a deletion of the Lease, and the time after a restore of etcd.
    func nextToken(at time: UnixTime) -> FencingToken {
        let floor = UInt64(max(0, time.seconds)) * 1_000_000 + version
        return FencingToken(rawValue: max(floor, annotation.record.lastToken.rawValue + 1))
    }

    /// The entry for a holder of another program. `renewTime` is by that program's clock, so only a change of it
    /// counts. The age comes from `managedFields`, which has the server's time.
    private func foreignHolder(_ identity: String) -> RecordEntry {
        let spec = json["spec"]
        let holder = Holder(
            label: "another program's lock (\(shortened(identity, to: 200)))",
            heldSince: UnixTime(spec["acquireTime"])
        )
        var entry = RecordEntry(OwnerID(high: 0, low: identity.utf8.digest), .exclusive, holder)
        let times = metadata["managedFields"].elements
            .filter { $0["fieldsV1"]["f:spec"] != .null && $0["manager"].string != Self.userAgent }
            .compactMap { UnixTime($0["time"]) }
        // Without a duration the holder has expired, as it has for client-go.
        let seconds = Int32(clamping: spec["leaseDurationSeconds"].integer ?? 0)
        let write = "\(spec["renewTime"].string ?? "") \(seconds)".utf8.digest
        entry.stamp = .init(write: write, time: times.max().map { $0 + .seconds(1) })
        (entry.state, entry.lifetime) = (.foreign, .seconds(seconds))
        return entry
    }

    /// The body of an update to `next`. It keeps `resourceVersion` for the compare-and-swap, and `uid`, without which
    /// the write would recreate a deleted Lease.
    func replaced(by next: Annotation, at time: UnixTime) -> JSON {
        var (json, next) = (json, next)
        let holders = next.record.holders
        if holders.last?.state == .foreign {
            next.identity = nil
        } else {
            next.identity = holders.first.map { entry in
                [entry.holder.host, entry.holder.processID?.description, "dlock-\(entry.owner.description.suffix(8))"]
                    .compactMap(\.self).joined(separator: "_")
            }
            json["spec"] = spec(for: next, at: time)
        }
        // Only the clients that have to react get a wake label: holders, offered waiters, the first waiter and
        // observers.
        var labels = metadata["labels"].members.filter { !$0.key.hasPrefix(Self.wakePrefix) }
        let awake = holders.filter { $0.state == .held || $0.state == .offered } + next.record.waiters.prefix(1)
        for client in awake.map(\.client) + next.observers.keys { labels[Self.wakeLabel(of: client)] = "" }
        json["metadata"]["labels"] = .object(labels)
        json["metadata"]["annotations"][Annotation.key] = .string(next.text)
        json["metadata"]["managedFields"] = .null
        return json
    }

    /// `spec` for the holders of `next`. Its times change only with a new first holder or a holder's own write, so that
    /// the heartbeats of waiters do not look like renewals to client-go.
    private func spec(for next: Annotation, at time: UnixTime) -> JSON {
        var spec = json["spec"]
        func increment(_ key: String) -> Int64 { Int64(Int32(clamping: spec[key].integer ?? 0)) % Int64(Int32.max) + 1 }
        let (holders, isNew) = (next.record.holders, spec["holderIdentity"].string != next.identity)
        spec["holderIdentity"] = .string(next.identity ?? "")
        guard let longest = holders.map(\.lifetime).max(),
            isNew || holders.contains(where: { $0.stamp == next.lastWrite })
        else { return spec }
        var seconds = max(1, (longest.expiryMilliseconds + 999) / 1_000)
        if isNew {
            spec["acquireTime"] = .string(time.microTime)
            spec["leaseTransitions"] = .integer(increment("leaseTransitions"))
        }
        if isNew || time.seconds > UnixTime(spec["renewTime"])?.seconds ?? 0 {
            spec["renewTime"] = .string(time.microTime)
        } else {
            // client-go compares `renewTime` in whole seconds, and would miss this renewal. It does notice a new
            // duration.
            seconds = max(seconds, increment("leaseDurationSeconds"))
        }
        spec["leaseDurationSeconds"] = .integer(seconds)
        return spec
    }

    /// Whether this package has created the Lease, and it has had no write, claim or note for ten minutes. Without a
    /// clock `margin` the server's time cannot end a holder, so a Lease that lists one stays.
    func isGarbage(at time: UnixTime, margin: Duration?) -> Bool {
        let entries = annotation.record.entries
        guard metadata["labels"][Self.createdLabel] != .null, let created = UnixTime(metadata["creationTimestamp"]),
            !entries.contains(where: { $0.state == .foreign || $0.isWorking && margin == nil })
        else { return false }
        let ends = entries.map { ($0.stamp.time ?? time) + ($0.lifetime + (margin ?? .zero)) }
        return (ends + [annotation.lastWrite.time ?? created] + [annotation.note?.until].compactMap(\.self))
            .allSatisfy { time - $0 > .seconds(600) }
    }
}
