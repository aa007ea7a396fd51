import NetworkTestSupport

extension FakeInstance {
    /// Compiles a script, unless it is known.
    ///
    /// - Returns: Its SHA-1.
    /// - Throws: ``FakeRefusal`` if it is no Lua.
    func load(_ source: [UInt8]) throws -> String {
        let sha = SHA1.ofScript(source)
        if redis.functions[sha] == nil {
            redis.functions[sha] = try redis.lua.compile(
                redis.options.replacements[sha].map { .init(word: $0) } ?? source
            )
        }
        functions[sha] = redis.functions[sha]
        return sha
    }

    /// Forgets all scripts.
    func forgetScripts() { functions = [:] }

    /// Runs a script.
    ///
    /// - Throws: ``FakeRefusal`` if it is not known.
    func run(_ sha: String, _ keys: [[UInt8]], _ arguments: [[UInt8]], for connection: FakeConnection) throws
        -> FakeReply
    {
        guard let function = functions[sha] else {
            throw FakeRefusal("NOSCRIPT No matching script. Please use EVAL.")
        }
        (running.hasWritten, running.steps) = (false, 0)
        let lua = redis.lua
        lua.command = { [unowned self] words in carryOutInScript(words) }
        defer { redis.work.add(scriptOf: running.steps, reading: lua.takeReadBytes()) }
        return lua.run(function, name: sha, keys: keys, arguments: arguments)
    }
}
