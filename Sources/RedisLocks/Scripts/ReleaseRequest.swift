import DistributedLocks
import NetworkSupport

/// Gives a claim back, or withdraws it.
struct ReleaseRequest: RoutedRequest {
    let owner: OwnerID
    let keys: LockKeys
    /// For how long the server keeps a held claim locked.
    var keptFor: Duration?
    var script: Script { .release }
    var options: RequestOptions { [.handsOver, .awaitsCheck] }

    func write(to call: inout ScriptCall) {
        call.keys.append(forHandOver: keys)
        call.arguments.append(owner)
        if let keptFor { call.arguments.append(keptFor.expiryMilliseconds) }
    }

    func read(_ reply: RESPValue) -> ReleaseAnswer? { ReleaseAnswer(reply) }
}

/// What the script `release` answers: what the server had of a claim.
enum ReleaseAnswer: Hashable, Sendable {
    /// The lock, which is given back.
    case held
    /// A waiter, which has left the queue; the holders and the number of waiters ahead of it.
    case queued(Contention)
    /// Nothing.
    case nothing

    /// Reads a reply; `nil` if it makes no sense.
    init?(_ reply: RESPValue) {
        if case .integer(let number) = reply {
            guard 0...1 ~= number else { return nil }
            self = number == 1 ? .held : .nothing
            return
        }
        guard let fields = reply.elements, let ahead = fields.first?.number, let blocker = Blocker(fields.dropFirst())
        else { return nil }
        self = .queued(Contention(holders: blocker.holders, ahead: Int(ahead)))
    }
}
