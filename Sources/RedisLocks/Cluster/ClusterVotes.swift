import DistributedLocks
import NetworkSupport

/// Which nodes the primaries of a cluster have last named as primaries: a value without I/O.
struct ClusterVotes: Sendable {
    private var votes: [HostAddress: (map: SlotMap, asked: LeaseClock.Instant)] = [:]

    /// A primary has answered a question that was sent at `asked`. Forgets the nodes that `own` does not have.
    mutating func note(_ map: SlotMap, of voter: HostAddress, asked: LeaseClock.Instant, among own: SlotMap) {
        if votes[voter]?.asked ?? asked <= asked { votes[voter] = (map, asked) }
        let voters = Set(own.primaries)
        votes = votes.filter { voters.contains($0.key) }
    }

    /// How many other primaries make a majority with one. It votes for itself by serving requests.
    static func neededVotes(in own: SlotMap) -> Int { own.primaries.count / 2 }

    /// Since when a majority has named a primary; `nil` if none has, or none is needed.
    func lastMajority(for primary: HostAddress, in own: SlotMap) -> LeaseClock.Instant? {
        let needed = Self.neededVotes(in: own)
        let times = votes.filter { $0.key != primary && $0.value.map.hasPrimary(primary, of: own) }.map(\.value.asked)
        return needed > 0 && times.count >= needed ? times.sorted(by: >)[needed - 1] : nil
    }
}
