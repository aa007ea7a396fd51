/// The value of a sorted set: members by their scores, and by their bytes where the scores are equal.
struct FakeSortedSet {
    struct Member: Hashable, Comparable {
        let score: Double
        let name: [UInt8]

        static func < (left: Member, right: Member) -> Bool {
            left.score == right.score ? left.name.lexicographicallyPrecedes(right.name) : left.score < right.score
        }
    }

    private(set) var members: [Member] = []

    var count: Int { members.count }

    /// The place of a member, from 0.
    func rank(_ name: [UInt8]) -> Int? { members.firstIndex { $0.name == name } }

    /// The score of a member.
    func score(_ name: [UInt8]) -> Double? { rank(name).map { members[$0].score } }

    /// Sets the score of a member.
    ///
    /// - Returns: Whether it is new.
    mutating func set(_ name: [UInt8], _ score: Double) -> Bool {
        let isNew = !remove(name)
        let member = Member(score: score, name: name)
        members.insert(member, at: members.firstIndex { member < $0 } ?? members.count)
        return isNew
    }

    /// Removes a member.
    ///
    /// - Returns: Whether there was one.
    mutating func remove(_ name: [UInt8]) -> Bool {
        guard let rank = rank(name) else { return false }
        members.remove(at: rank)
        return true
    }

    /// Removes the members with the lowest scores.
    mutating func popMinimum(_ count: Int) -> [Member] {
        defer { members.removeFirst(min(count, members.count)) }
        return Array(members.prefix(count))
    }
}
