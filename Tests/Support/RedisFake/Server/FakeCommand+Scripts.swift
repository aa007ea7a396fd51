extension FakeCommand {
    /// Scripts.
    static var scripts: [FakeCommand] {
        [
            FakeCommand("eval", -3, .notInScripts, .counted) { call in
                try check(call)
                let sha = try call.instance.load(call.words[1])
                return try run(sha, call)
            },
            FakeCommand("evalsha", -3, .notInScripts, .counted) { call in
                try check(call)
                return try run(call.option(1), call)
            },
            FakeCommand("script", -2, [.notInScripts]) { call in
                guard call.option(1) == "flush" else { throw FakeRefusal.syntax }
                call.instance.forgetScripts()
                return .ok
            },
        ]
    }

    private static func check(_ call: FakeCall) throws {
        let count = try call.integer(2)
        if count > call.words.count - 3 {
            throw FakeRefusal("ERR Number of keys can't be greater than number of args")
        }
        if count < 0 { throw FakeRefusal("ERR Number of keys can't be negative") }
    }

    private static func run(_ sha: String, _ call: FakeCall) throws -> FakeReply {
        let count = Int(try call.integer(2))
        let keys = Array(call.words[3..<3 + count])
        return try call.instance.run(sha, keys, Array(call.words[(3 + count)...]), for: call.connection)
    }
}
