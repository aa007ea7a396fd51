import DistributedLocks
import NetworkSupport

extension Blocker {
    /// Reads a part of a reply; `nil` if it makes no sense.
    init?(_ fields: ArraySlice<RESPValue>) {
        let fields = Array(fields)
        guard fields.count >= 2, let hands = fields[0].number, case .integer(let remaining) = fields[1] else {
            return nil
        }
        let kind = fields.count > 2 ? fields[2].text : nil
        let holders = kind.map { LockValue.holders(kind: $0, texts: fields[3...].compactMap(\.text)) } ?? []
        let isInGrace = hands == 2
        self.init(
            handsOver: hands == 1 || isInGrace,
            remaining: remaining >= 0 ? .milliseconds(remaining) : nil,
            holders: holders
        )
        isPaused = isInGrace
    }
}
