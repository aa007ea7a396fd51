import DistributedLocks

/// A record as `dlock history --json` shows it, without its outcome.
struct ListedRecord: Decodable, Equatable {
    private enum CodingKeys: String, CodingKey {
        case host, pid, user, label, sequence, resource, token, began, replaced
        case waited = "waiting_seconds"
        case duration = "duration_seconds"
    }

    let host: String?
    let pid: Int32?
    let user: String?
    let label: String?
    let sequence: UInt64?
    let resource: String?
    let token: UInt64
    let began: String
    let waited: Double?
    let duration: Double?
    let replaced: Bool?

    init(_ record: HoldRecord) {
        host = record.holder.host
        pid = record.holder.processID
        user = record.holder.user
        label = record.holder.label
        sequence = record.holder.sequence
        resource = record.resource
        token = record.token.rawValue
        began = record.began.description
        waited = record.waited.map(Self.seconds)
        duration = record.duration.map(Self.seconds)
        replaced = record.wasReplaced ? true : nil
    }

    private static func seconds(_ duration: Duration) -> Double { (duration / .milliseconds(1)).rounded() / 1_000 }
}
