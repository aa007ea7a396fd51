import DistributedLocks
import NetworkSupport

/// What the script `acquire` answers.
enum AcquireAnswer: Sendable {
    /// It is held now, with this token; whether other claims did not want the lock.
    case granted(FencingToken, isUncontended: Bool)
    /// It waits in the queue now, behind so many others, since a time of the server in microseconds.
    case queued(Blocker, ahead: Int, at: Int64)
    /// Another claim holds the lock, or waits for it, and the request was not to wait.
    case busy(Blocker, ahead: Int)
    /// The claim was given back before this request reached the server.
    case withdrawn
    /// The server lacks the claim that this one was to follow, and has changed nothing.
    case early
    /// The name is in use as a semaphore with another number of permits.
    case otherLimit(Int)

    /// Reads a reply; `nil` if it makes no sense.
    init?(_ reply: RESPValue) {
        if let token = FencingToken(reply) {
            let isUncontended = if case .integer = reply { true } else { false }
            self = .granted(token, isUncontended: isUncontended)
            return
        }
        guard let fields = reply.elements, let state = fields.first?.text else { return nil }
        if state == "withdrawn" {
            self = .withdrawn
            return
        }
        if state == "early" {
            self = .early
            return
        }
        if state == "limit", fields.count == 2 {
            guard case .permit(let limit)? = fields[1].text.flatMap({ LockMode(word: $0) }) else { return nil }
            self = .otherLimit(limit)
            return
        }
        guard fields.count >= 5, let ahead = fields[1].number, let queuedAt = fields[2].number,
            let blocker = Blocker(fields[3...])
        else { return nil }
        switch state {
        case "queued": self = .queued(blocker, ahead: Int(ahead), at: queuedAt)
        case "busy": self = .busy(blocker, ahead: Int(ahead))
        default: return nil
        }
    }
}
