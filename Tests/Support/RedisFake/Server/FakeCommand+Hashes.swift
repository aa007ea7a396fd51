extension FakeCommand {
    /// Commands on hashes.
    static var hashes: [FakeCommand] {
        [
            FakeCommand("hget", 3, .reads, .first) { call in
                try call.hash(call.key)?.value[call.words[2]].map { .bulk($0) } ?? .null
            },
            FakeCommand("hmget", -3, .reads, .first) { call in
                let hash = try call.hash(call.key)?.value
                return .array(call.words.dropFirst(2).map { name in hash?[name].map { .bulk($0) } ?? .null })
            },
            FakeCommand("hkeys", 2, .reads, .first) { call in
                .words(try call.hash(call.key)?.value.fields.map(\.name) ?? [])
            },
            FakeCommand("hlen", 2, .reads, .first) { call in
                .integer(Int64(try call.hash(call.key)?.value.count ?? 0))
            },
            FakeCommand("hset", -4, [.writes, .grows], .first) { call in
                guard call.words.count.isMultiple(of: 2) else {
                    throw FakeRefusal("ERR wrong number of arguments for 'hset' command")
                }
                let old = try call.hash(call.key)
                var hash = old?.value ?? FakeHash()
                var added: Int64 = 0
                for index in stride(from: 2, to: call.words.count, by: 2) {
                    if hash.set(call.words[index], call.words[index + 1]) { added += 1 }
                }
                call.put(call.key, .hash(hash), expiry: old?.expiry)
                return .integer(added)
            },
            FakeCommand("hdel", -3, .writes, .first) { call in
                guard let old = try call.hash(call.key) else { return .integer(0) }
                var hash = old.value
                let count = call.words.dropFirst(2).reduce(into: Int64(0)) { if hash.remove($1) { $0 += 1 } }
                if count > 0 { call.put(call.key, .hash(hash), expiry: old.expiry) }
                return .integer(count)
            },
        ]
    }
}
