import DistributedLocks

@testable import KubernetesLocks

/// A deliberate mistake of the client, to see that it is found. It is planted in what the client sends or reads.
enum KubernetesFlaw: String, CaseIterable {
    /// An update does not name its version.
    case blindWrite
    /// An update does not name the `uid`, and so can bring a deleted Lease back.
    case missingUID
    /// The event of a removed label counts as a version of the Lease.
    case believedDeletion
    /// Holders are dropped after a third of their lease.
    case earlyExpiry
    /// The last token is not stored.
    case forgottenToken
    /// No client is woken.
    case missingLabels
    /// The clocks of the servers are believed without a margin.
    case missingMargin
    /// The holders of other programs are overlooked.
    case ignoredForeigner

    /// What has to go wrong for it to show.
    var troubles: [String] {
        switch self {
        case .blindWrite: ["lateWrites"]
        case .missingUID: ["deletions"]
        case .believedDeletion: ["operators"]
        case .forgottenToken, .missingMargin: ["skew"]
        case .ignoredForeigner: ["foreigners"]
        case .earlyExpiry, .missingLabels: []
        }
    }

    func planted(in coding: BodyCoding) -> BodyCoding {
        BodyCoding(encode: { coding.encode(sent($0)) }, decode: { coding.decode($0).map(read) })
    }

    private func sent(_ body: JSON) -> JSON {
        var body = body
        switch self {
        case .blindWrite: body["metadata"]["resourceVersion"] = .null
        case .missingUID: body["metadata"]["uid"] = .null
        case .missingLabels: body["metadata"]["labels"] = .null
        case .forgottenToken: Self.changeRecord(of: &body) { $0.lastToken = FencingToken(rawValue: 0) }
        case .earlyExpiry:
            Self.changeRecord(of: &body) { record in
                for index in record.holders.indices { record.entries[index].lifetime /= 3 }
            }
        case .believedDeletion, .missingMargin, .ignoredForeigner: break
        }
        return body
    }

    private func read(_ body: JSON) -> JSON {
        var body = body
        if self == .believedDeletion, body["type"] == "DELETED" { body["type"] = "MODIFIED" }
        if self == .ignoredForeigner, body["spec"]["holderIdentity"].string?.hasPrefix("go-") == true {
            body["spec"]["holderIdentity"] = ""
        }
        return body
    }

    private static func changeRecord(of lease: inout JSON, _ change: (inout LockRecord) -> Void) {
        guard var annotation = Annotation(of: lease) else { return }
        change(&annotation.record)
        lease["metadata"]["annotations"][Annotation.key] = .string(annotation.text)
    }
}

extension Annotation {
    /// What a Lease stores, without regard to its `spec`.
    init?(of lease: JSON) {
        guard let text = lease["metadata"]["annotations"][Annotation.key].string else { return nil }
        try? self.init(parsing: text)
    }
}
