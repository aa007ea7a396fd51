extension FakeCommand {
    /// Commands on sorted sets.
    static var sortedSets: [FakeCommand] {
        [
            FakeCommand("zadd", -4, [.writes, .grows], .first) { call in try addMembers(call) },
            FakeCommand("zcard", 2, .reads, .first) { call in
                .integer(Int64(try call.sortedSet(call.key)?.value.count ?? 0))
            },
            FakeCommand("zscore", 3, .reads, .first) { call in
                try call.sortedSet(call.key)?.value.score(call.words[2]).map { .double($0) } ?? .null
            },
            FakeCommand("zrank", 3, .reads, .first) { call in
                try call.sortedSet(call.key)?.value.rank(call.words[2]).map { .integer(Int64($0)) } ?? .null
            },
            FakeCommand("zrange", -4, .reads, .first) { call in try members(call) },
            FakeCommand("zrem", -3, .writes, .first) { call in
                guard let old = try call.sortedSet(call.key) else { return .integer(0) }
                var set = old.value
                let count = call.words.dropFirst(2).reduce(into: Int64(0)) { if set.remove($1) { $0 += 1 } }
                if count > 0 { call.put(call.key, .sortedSet(set), expiry: old.expiry) }
                return .integer(count)
            },
            FakeCommand("zpopmin", -2, .writes, .first) { call in
                guard call.words.count <= 3 else { throw FakeRefusal.syntax }
                guard let count = call.words.count == 3 ? call.words[2].wordNumber : 1, count >= 0 else {
                    throw FakeRefusal("ERR value is out of range, must be positive")
                }
                guard let old = try call.sortedSet(call.key), count > 0 else { return .array([]) }
                var set = old.value
                let members = set.popMinimum(Int(min(count, Int64(set.count))))
                call.put(call.key, .sortedSet(set), expiry: old.expiry)
                let isNested = call.words.count == 3
                return scored(members, call, isNested: isNested)
            },
        ]
    }

    private static func addMembers(_ call: FakeCall) throws -> FakeReply {
        let isNew = call.option(2) == "nx"
        let first = isNew ? 3 : 2
        guard (call.words.count - first).isMultiple(of: 2) else { throw FakeRefusal.syntax }
        var scores: [Double] = []
        for index in stride(from: first, to: call.words.count, by: 2) {
            guard let score = FakeScore.number(call.words[index]) else { throw FakeRefusal.notNumber }
            scores.append(score)
        }
        let old = try call.sortedSet(call.key)
        var set = old?.value ?? FakeSortedSet()
        var added: Int64 = 0
        for (index, score) in scores.enumerated() {
            let member = call.words[first + 1 + 2 * index]
            if !isNew || set.score(member) == nil, set.set(member, score) { added += 1 }
        }
        if added > 0 || !isNew { call.put(call.key, .sortedSet(set), expiry: old?.expiry) }
        return .integer(added)
    }

    private static func members(_ call: FakeCall) throws -> FakeReply {
        let (start, end) = (try call.integer(2), try call.integer(3))
        let withScores = call.words.count == 5 && call.option(4) == "withscores"
        guard withScores || call.words.count == 4 else { throw FakeRefusal.syntax }
        let members = try call.sortedSet(call.key)?.value.members ?? []
        let range = FakeCall.range(start, end, of: members.count)
        guard withScores else { return .words(members[range].map(\.name)) }
        return scored(Array(members[range]), call, isNested: true)
    }

    /// Members and scores in turn; in version 3 of the protocol as pairs, where there can be several.
    private static func scored(_ members: [FakeSortedSet.Member], _ call: FakeCall, isNested: Bool) -> FakeReply {
        let pairs = members.map { [FakeReply.bulk($0.name), .double($0.score)] }
        let version = call.isInScript ? 2 : call.connection.version
        return .array(isNested && version == 3 ? pairs.map { .array($0) } : pairs.flatMap(\.self))
    }
}
