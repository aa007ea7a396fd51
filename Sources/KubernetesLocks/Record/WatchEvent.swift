/// One event of a Kubernetes watch on Leases, parsed from one line of its stream. Only the object of ``changed(_:)``
/// may be cached.
enum WatchEvent: Sendable {
    /// The Lease was added or modified.
    case changed(LeaseObject)
    /// The Lease was deleted, or has lost the watched label. The event has the old content with the new version, so a
    /// write that was based on it would undo a release. The event is only a reason to read.
    case gone(LeaseObject)
    /// An error such as 410 Gone, or a line that is no event. The watch has to start again.
    case failed
    /// A bookmark, or a Lease that cannot be read.
    case other

    init(_ json: JSON) {
        switch json["type"].string {
        case "ADDED", "MODIFIED": self = (try? .changed(LeaseObject(json["object"]))) ?? .other
        case "DELETED": self = (try? .gone(LeaseObject(json["object"]))) ?? .other
        case "ERROR", nil: self = .failed
        default: self = .other
        }
    }
}
