import DistributedLocks
import NetworkSupport

/// Makes a holder a reader, or the writer; its lease begins anew.
struct SetModeRequest: RoutedRequest {
    let mode: LockMode
    let lease: ServerLease
    var script: Script { .setMode }
    var keys: LockKeys { lease.keys }
    var options: RequestOptions { [.handsOver, .repeatable, .awaitsCheck] }

    func write(to call: inout ScriptCall) {
        call.keys.append(forHandOver: keys)
        call.arguments.append(lease.owner)
        call.arguments.append(mode == .shared ? "s" : "x")
        call.arguments.append(lease.ttl.milliseconds)
    }

    func read(_ reply: RESPValue) -> ModeChange? { ModeChange(reply) }
    func isObstructed(_ answer: ModeChange) -> Bool { answer == .refused }
}

extension ModeChange {
    /// Reads what the script `set-mode` answers; `nil` if it makes no sense.
    init?(_ reply: RESPValue) {
        guard let fields = reply.elements, let number = fields.first?.number else { return nil }
        switch number {
        case 0: self = .notHeld
        case 2: self = .refused
        case 1:
            guard fields.count == 2, let token = FencingToken(fields[1]) else { return nil }
            self = .changed(token)
        default: return nil
        }
    }
}
