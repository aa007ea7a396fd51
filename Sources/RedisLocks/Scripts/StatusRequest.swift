import DistributedLocks

/// Reads the holders and the waiters of a lock that are at some places.
struct StatusRequest: RoutedRequest {
    let keys: LockKeys
    let holders: Range<Int>
    let waiters: Range<Int>
    let isWatching: Bool
    var script: Script { .status }
    var options: RequestOptions { isWatching ? [.repeatable, .watching] : .repeatable }

    func write(to call: inout ScriptCall) {
        call.keys.append(keys.lock)
        call.keys.append(.queue, of: keys)
        call.keys.append(.clients, of: keys)
        for places in [holders, waiters] {
            call.arguments.append(Int64(places.lowerBound))
            call.arguments.append(Int64(places.upperBound - 1))
        }
    }

    func read(_ reply: RESPValue) -> StatusAnswer? { StatusAnswer(reply) }
}

/// What the script `status` answers.
struct StatusAnswer: Sendable {
    /// The holders that were asked for.
    let holders: [LockStatus.Participant]
    /// The waiters that were asked for.
    let waiters: [LockStatus.Participant]
    /// How many places were read, with those of expired holders.
    let holderPlaces: Int
    /// How many places were read, with those of dead waiters and of a pause.
    let waiterPlaces: Int

    /// Reads a reply; `nil` if it makes no sense.
    init?(_ reply: RESPValue) {
        guard let fields = reply.elements, fields.count == 4, let kind = fields[0].text, let mode = fields[1].text,
            let holders = fields[2].elements, let waiters = fields[3].elements, holders.count.isMultiple(of: 2)
        else { return nil }
        holderPlaces = holders.count / 2
        waiterPlaces = waiters.count
        let heldAs = LockMode(word: mode)
        // Without a word the server has lost it.
        let isOfNewerVersion = heldAs == nil && !mode.isEmpty
        self.holders = stride(from: 0, to: holders.count, by: 2).compactMap { index in
            let (text, remaining) = (holders[index].text ?? "", holders[index + 1])
            guard var holder = Self.holder(kind, heldAs ?? .exclusive, text: text, remaining: remaining) else {
                return nil
            }
            if isOfNewerVersion { holder.holder = holder.holder.ofNewerVersion }
            return holder
        }
        self.waiters = waiters.compactMap { $0.text }.compactMap { WaiterText($0) }.map { waiter in
            LockStatus.Participant(holder: waiter.holder, mode: waiter.mode, owner: waiter.owner)
        }
    }

    private static func holder(
        _ kind: String,
        _ mode: LockMode,
        text: String,
        remaining: RESPValue
    ) -> LockStatus.Participant? {
        guard case .integer(let milliseconds) = remaining else { return nil }
        // The lease of one of several holders may have ended, without a claim that would have noticed.
        if kind == "several", milliseconds < 0 { return nil }
        let value = LockValue(text)
        guard let holder = value?.holder ?? LockValue.holders(kind: kind, texts: [text]).first else { return nil }
        return LockStatus.Participant(
            holder: holder,
            mode: mode,
            owner: value?.owner,
            token: value?.token,
            remaining: milliseconds >= 0 ? .milliseconds(milliseconds) : nil
        )
    }
}
