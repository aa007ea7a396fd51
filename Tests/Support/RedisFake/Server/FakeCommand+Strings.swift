extension FakeCommand {
    /// Commands on strings.
    static var strings: [FakeCommand] {
        [
            FakeCommand("get", 2, .reads, .first) { call in try call.string(call.key).map { .bulk($0.value) } ?? .null
            },
            FakeCommand("set", -3, [.writes, .grows], .first) { call in try set(call) },
            FakeCommand("getrange", 4, .reads, .first) { call in
                let (start, end) = (try call.integer(2), try call.integer(3))
                let value = try call.string(call.key)?.value ?? []
                return .bulk(Array(value[FakeCall.range(start, end, of: value.count)]))
            },
            FakeCommand("setrange", 4, [.writes, .grows], .first) { call in
                let (offset, added) = (Int(try call.integer(2)), call.words[3])
                guard offset >= 0 else { throw FakeRefusal("ERR offset is out of range") }
                let old = try call.string(call.key)
                var value = old?.value ?? []
                guard !added.isEmpty else { return .integer(Int64(value.count)) }
                guard offset + added.count < 1 << 29 else {
                    throw FakeRefusal("ERR string exceeds maximum allowed size (proto-max-bulk-len)")
                }
                value += [UInt8](repeating: 0, count: max(0, offset + added.count - value.count))
                value.replaceSubrange(offset..<offset + added.count, with: added)
                call.put(call.key, .string(value), expiry: old?.expiry)
                return .integer(Int64(value.count))
            },
            FakeCommand("incr", 2, [.writes, .grows], .first) { call in try increment(call) },
        ]
    }

    private static func increment(_ call: FakeCall) throws -> FakeReply {
        let old = try call.string(call.key)
        guard let number = old.map({ $0.value.wordNumber }) ?? 0 else { throw FakeRefusal.notInteger }
        let (sum, isTooLarge) = number.addingReportingOverflow(1)
        guard !isTooLarge else { throw FakeRefusal("ERR increment or decrement would overflow") }
        call.put(call.key, .string(.init(word: "\(sum)")), expiry: old?.expiry)
        return .integer(sum)
    }

    /// SET, with the options NX, PX and GET, in this order.
    private static func set(_ call: FakeCall) throws -> FakeReply {
        let isNew = call.option(3) == "nx"
        var index = isNew ? 4 : 3
        var expiry: Int64?
        if call.option(index) == "px" {
            let time = try call.integer(index + 1)
            guard time > 0, time < Int64.max / 2 else { throw FakeRefusal("ERR invalid expire time in 'set' command") }
            expiry = call.keyspace.now + time
            index += 2
        }
        let getsOld = call.option(index) == "get"
        guard call.words.count == index + (getsOld ? 1 : 0) else { throw FakeRefusal.syntax }
        let old: FakeReply = getsOld ? try call.string(call.key).map { .bulk($0.value) } ?? .null : .null
        guard call.keyspace[call.key] == nil || !isNew else { return old }
        call.put(call.key, .string(call.words[2]), expiry: expiry)
        return getsOld ? old : .ok
    }
}
