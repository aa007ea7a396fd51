import DistributedLocks
import NetworkSupport

/// Confirms that waiters of one lock still wait.
struct HeartbeatRequest: ScriptRequest {
    let keys: LockKeys
    let claimants: [Claimant]
    let texts: ClientTextWriter
    /// Sees the answer, and when the request was sent, before any message that came after it.
    let onAnswer: @Sendable (HeartbeatAnswer, LeaseClock.Instant) -> Void
    var script: Script { .heartbeat }

    func write(to call: inout ScriptCall) {
        call.keys.append(forHandOver: keys)
        for claimant in claimants { call.arguments.append(claimant, texts, salt: call.salt) }
    }

    func inspect(_ reply: RESPValue, sent: LeaseClock.Instant) {
        if let answer = read(HandOverReply(reply).answer) { onAnswer(answer, sent) }
    }

    func read(_ reply: RESPValue) -> HeartbeatAnswer? {
        HeartbeatAnswer(reply).flatMap { $0.places.count == claimants.count ? $0 : nil }
    }
}

extension HeartbeatAnswer {
    /// Reads a reply; `nil` if it makes no sense.
    init?(_ reply: RESPValue) {
        guard let fields = reply.elements, let blocker = Blocker(fields.prefix(2)) else { return nil }
        var places: [Place] = []
        for field in fields.dropFirst(2) {
            if case .integer(let ahead) = field, ahead >= 0 {
                places.append(.queued(ahead: Int(ahead)))
            } else if let token = FencingToken(field) {
                places.append(.granted(token))
            } else {
                return nil
            }
        }
        self.init(blocker: blocker, places: places)
    }
}
