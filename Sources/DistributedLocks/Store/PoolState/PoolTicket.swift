/// The label of a waiter's claim on the queue lock of a pool. It says what the waiter wants, so that later waiters know
/// which resources they may take without overtaking it.
///
/// The text is a stored format: `dlock-wait COUNT [RESOURCE[,RESOURCE…]],,[LABEL]`. A list is published whole or not at
/// all, since a truncated one would let later waiters take the missing resources.
struct PoolTicket: Hashable, Sendable {
    /// How many resources the waiter needs.
    var count = 1
    /// The resources that the waiter can use; `nil` if unknown, as when its list is too long for a label.
    var list: [ResourceName]?
    /// The waiter's own label.
    var label: String?
    /// Whether the waiter goes ahead of ordinary ones (`--next`). Stored as a suffix of the text; see ``NextLabel``.
    var goesNext = false
}

extension PoolTicket {
    private static let word = "dlock-wait "
    /// Up to this many bytes of the waiter's own label take precedence over its list.
    private static let reservedForLabel = 64

    /// Parses the label of a waiter; `nil` if it is not a ticket. Most of the time goes into the list, so a caller that
    /// does not need it can leave it out.
    init?(of holder: Holder, withList: Bool = true) {
        let holder = NextLabel.decode(holder)
        guard let text = holder.label?.utf8, text.starts(with: Self.word.utf8) else { return nil }
        let comma = UInt8(ascii: ",")
        let words = Array(text.dropFirst(Self.word.utf8.count)).split(separator: UInt8(ascii: " "), maxSplits: 1)
        guard words.count == 2, let count = UInt16(String(decoding: words[0], as: UTF8.self)), count > 0 else {
            return nil
        }
        let rest = words[1]
        guard let end = rest.indices.dropLast().first(where: { rest[$0] == comma && rest[$0 + 1] == comma }) else {
            return nil
        }
        let list = withList ? rest[..<end].split(separator: comma).map { ResourceName($0) } : []
        let label = rest[(end + 2)...]
        self.init(
            count: Int(count),
            list: list.isEmpty ? nil : list,
            label: label.isEmpty ? nil : String(decoding: label, as: UTF8.self),
            goesNext: holder.goesNext
        )
    }

    /// The stored text, of at most `limit` bytes.
    func text(limit: Int) -> String {
        let published = hasRoomForList(limit: limit) ? list ?? [] : []
        let names = published.map(\.text).joined(separator: ",")
        let text = "\(start)\(names),,\(label ?? "")".cut(to: limit)
        return goesNext ? NextLabel.text(text, limit: limit) : NextLabel.escaping(text)
    }

    func hasRoomForList(limit: Int) -> Bool {
        let room = limit - start.utf8.count - min(label?.utf8.count ?? 0, Self.reservedForLabel)
        return (list ?? []).reduce(1) { $0 + $1.bytes.count + 1 } <= room
    }

    private var start: String { "\(Self.word)\(count) " }
}

extension LockStatus.Participant {
    /// What a participant of a pool's queue waits for. Without a ticket, that is one resource of an unknown list.
    var poolTicket: PoolTicket { PoolTicket(of: holder) ?? PoolTicket(label: holder.label) }
}

extension Holder {
    /// The holder with the label that its user has given, unwrapped from that of an entry, a ticket, a sequence or a
    /// hold.
    var withOwnLabel: Holder {
        var holder = decoded
        if let entry = PoolEntry(of: self) { holder.label = entry.label }
        if let ticket = PoolTicket(of: self, withList: false) { holder.label = ticket.label }
        return HoldMark.decode(holder)
    }
}
