extension FakeCommand {
    /// Commands on keys of any type.
    static var keys: [FakeCommand] {
        [
            FakeCommand("exists", -2, .reads, .all) { call in
                .integer(Int64(call.words.dropFirst().count { call.keyspace[$0] != nil }))
            },
            FakeCommand("type", 2, .reads, .first) { call in
                .status(call.keyspace[call.key]?.value.typeName ?? "none")
            },
            FakeCommand("del", -2, .writes, .all) { call in
                .integer(Int64(call.words.dropFirst().count { call.keyspace.remove($0) }))
            },
            FakeCommand("pttl", 2, .reads, .first) { call in
                guard let entry = call.keyspace[call.key] else { return .integer(-2) }
                return .integer(entry.expiry.map { max(0, $0 - call.keyspace.now) } ?? -1)
            },
            FakeCommand("pexpire", 3, .writes, .first) { call in
                let time = try call.integer(2)
                guard abs(time) < Int64.max / 2 else {
                    throw FakeRefusal("ERR invalid expire time in 'pexpire' command")
                }
                return expire(call, at: call.keyspace.now + time)
            },
            FakeCommand("pexpireat", 3, .writes, .first) { call in expire(call, at: try call.integer(2)) },
            FakeCommand("scan", -2, .reads) { call in try scan(call) },
        ]
    }

    private static func expire(_ call: FakeCall, at time: Int64) -> FakeReply {
        guard var entry = call.keyspace[call.key] else { return .integer(0) }
        if time <= call.keyspace.now {
            call.keyspace.remove(call.key)
        } else {
            entry.expiry = time
            call.keyspace.put(call.key, entry)
        }
        return .integer(1)
    }

    /// Goes through the keys in the order of their bytes; the cursor is a place among them.
    private static func scan(_ call: FakeCall) throws -> FakeReply {
        guard let cursor = Int(call.words[1].wordText), cursor >= 0 else { throw FakeRefusal("ERR invalid cursor") }
        var count: Int64 = 10
        var pattern: FakePattern?
        for index in stride(from: 2, to: call.words.count, by: 2) {
            switch call.option(index) {
            case "count":
                count = try call.integer(index + 1)
                if count < 1 { throw FakeRefusal.syntax }
            case "match" where index + 1 < call.words.count: pattern = FakePattern(call.words[index + 1])
            default: throw FakeRefusal.syntax
            }
        }
        let keys = call.keyspace.keys
        let end = min(keys.count, cursor + Int(count))
        let page = keys.dropFirst(cursor).prefix(Int(count)).filter { pattern?.matches($0) ?? true }
        return .array([.text(end >= keys.count ? "0" : "\(end)"), .words(Array(page))])
    }
}
