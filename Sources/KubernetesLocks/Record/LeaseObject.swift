import DistributedLocks
import NetworkSupport

/// One version of a Lease. Its `spec` mirrors our holders for client-go, or has a foreign one.
struct LeaseObject: Sendable {
    /// Marks the Leases that we have created. Its value divides them into groups for the sweep.
    static let createdLabel = "dlock/created"
    static let groups: UInt64 = 16
    /// The server derives the field manager from it.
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
        let foreigner = identity.map(foreigner)
        annotation.record.oust(by: foreigner)
    }

    /// A new Lease. It has no claim, since a late copy of its request cannot be refused.
    static func empty(_ name: LockName) -> JSON {
        let labels: JSON = [createdLabel: "\(name.bytes.digest % groups)"]
        let annotations: JSON = [Annotation.key: .string(Annotation(name: name).text)]
        return ["metadata": ["name": .string(name.leaseName), "labels": labels, "annotations": annotations]]
    }

    static func wakeLabel(of client: UInt64) -> String { wakePrefix + String(client, radix: 16) }

    func wakes(_ client: UInt64) -> Bool { metadata["labels"][Self.wakeLabel(of: client)] != .null }

    /// Rises after a deletion, by the version, and after a restore, by the time.
    func nextToken(at time: UnixTime) -> FencingToken {
        let floor = UInt64(max(0, time.seconds)) * 1_000_000 + version
        return FencingToken(rawValue: max(floor, annotation.record.lastToken.rawValue + 1))
    }

    /// `renewTime` is by the foreigner's clock, so only its change counts. `managedFields` has the server's time.
    private func foreigner(_ identity: String) -> RecordEntry {
        let spec = json["spec"]
        let holder = Holder(
            label: "another program's lock (\(shortened(identity, to: 200)))",
            heldSince: UnixTime(spec["acquireTime"])
        )
        var entry = RecordEntry(OwnerID(high: 0, low: identity.utf8.digest), .exclusive, holder)
        let times = metadata["managedFields"].elements
            .filter { $0["fieldsV1"]["f:spec"] != .null && $0["manager"].string != Self.userAgent }
            .compactMap { UnixTime($0["time"]) }
        // client-go takes a Lease without a duration at once.
        let seconds = Int32(clamping: spec["leaseDurationSeconds"].integer ?? 0)
        let write = "\(spec["renewTime"].string ?? "") \(seconds)".utf8.digest
        entry.stamp = .init(write: write, time: times.max().map { $0 + .seconds(1) })
        (entry.state, entry.lifetime) = (.foreign, .seconds(seconds))
        return entry
    }

    /// The next version. It keeps the `uid`: without one, the write would bring a deleted Lease back.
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
        var labels = metadata["labels"].members.filter { !$0.key.hasPrefix(Self.wakePrefix) }
        let awake = holders.filter { $0.state == .held || $0.state == .offered } + next.record.waiters.prefix(1)
        for client in awake.map(\.client) + next.observers.keys { labels[Self.wakeLabel(of: client)] = "" }
        json["metadata"]["labels"] = .object(labels)
        json["metadata"]["annotations"][Annotation.key] = .string(next.text)
        json["metadata"]["managedFields"] = .null
        return json
    }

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
            // client-go compares whole seconds, and would miss this renewal.
            seconds = max(seconds, increment("leaseDurationSeconds"))
        }
        spec["leaseDurationSeconds"] = .integer(seconds)
        return spec
    }

    /// Whether it is ours, and has had no claim, note or observer for ten minutes.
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
