/// One line of a watch.
enum WatchEvent: Sendable {
    case changed(LeaseObject)
    /// The Lease is deleted, or no longer has the label. The event has the old content with the new version, so a write
    /// that was based on it would undo a release.
    case gone(LeaseObject)
    /// For example 410, after which the watch has to start again.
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
