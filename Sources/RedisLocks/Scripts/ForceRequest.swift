import DistributedLocks

/// Takes a lock away from all of its holders, or from the one that matches a condition.
struct ForceRequest: RoutedRequest {
    let keys: LockKeys
    let condition: HolderCondition
    var script: Script { .force }
    var options: RequestOptions { [.handsOver, .awaitsCheck] }

    func write(to call: inout ScriptCall) {
        call.keys.append(forHandOver: keys)
        let words =
            switch condition {
            case .any: ["any"]
            case .owner(let owner): ["owner", owner.description]
            case .token(let token): ["token", String(token.rawValue)]
            }
        for word in words { call.arguments.append(word) }
    }

    func read(_ reply: RESPValue) -> ForceAnswer? { ForceAnswer(reply) }
}

/// What the script `force` answers.
enum ForceAnswer: Sendable {
    /// The lock is taken away from these holders; from none if it was free.
    case taken(from: [Holder])
    /// Other holders than the one that was meant have the lock, and keep it.
    case spared([Holder])
    /// The key has this type, and cannot be a lock. It stays.
    case noLock(type: String)

    /// Reads a reply; `nil` if it makes no sense.
    init?(_ reply: RESPValue) {
        guard let fields = reply.elements, fields.count >= 2, let wasTaken = fields[0].number, let kind = fields[1].text
        else { return nil }
        let holders = LockValue.holders(kind: kind, texts: fields[2...].compactMap(\.text))
        switch wasTaken {
        case 1: self = .taken(from: holders)
        case 0: self = .spared(holders)
        case 2: self = .noLock(type: kind)
        default: return nil
        }
    }
}
