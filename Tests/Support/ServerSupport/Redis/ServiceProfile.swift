@testable import NetworkTestSupport
@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// The restrictions of a managed service, which a proxy applies to an ordinary server.
struct ServiceProfile: OptionSet, Sendable, CustomStringConvertible {
    let rawValue: Int

    /// Shards behind one address: all keys of a script have to be in one hash slot (Redis Cloud, Azure Managed Redis).
    static let shards = ServiceProfile(rawValue: 1)
    /// A script needs a key, uses declared keys only, and cannot publish outside their slot (ElastiCache Serverless).
    static let declaredKeys = ServiceProfile(rawValue: 2)
    /// Commands for administrators are unknown, and so are `CLIENT INFO` and `CLIENT TRACKING` (Memorystore, Upstash).
    static let hiddenCommands = ServiceProfile(rawValue: 4)
    /// Scripts cannot call `PUBSUB`.
    static let noPubSubInScripts = ServiceProfile(rawValue: 8)

    /// The profiles on which every promise holds.
    static let conforming: [ServiceProfile] = [.shards, .declaredKeys, .hiddenCommands]

    var description: String {
        let names = ["shards", "declared keys", "hidden commands", "no PUBSUB in scripts"]
        return names.enumerated().filter { rawValue >> $0.offset & 1 == 1 }.map(\.element).joined(separator: ", ")
    }

    /// Runs a proxy with these restrictions as long as the body runs.
    func with<Value>(_ server: TestRedisServer, _ body: (RedisProxy) async throws -> Value) async throws -> Value {
        try await RedisProxy.with(server) { proxy in
            apply(to: proxy)
            return try await body(proxy)
        }
    }

    private func apply(to proxy: RedisProxy) {
        if contains(.shards) {
            proxy.refuse("ERR CROSSSLOT Keys in request don't hash to the same slot") {
                Set($0.scriptKeys?.map(HashSlot.of) ?? []).count > 1
            }
        }
        if contains(.declaredKeys) {
            proxy.refuse("ERR Lua scripts without any input keys are not supported") { $0.scriptKeys == [] }
        }
        for name in contains(.hiddenCommands) ? ["CONFIG", "INFO", "WAIT", "ACL", "COMMAND", "SCRIPT", "DEBUG"] : [] {
            proxy.refuse("ERR unknown command '\(name)'") { $0.name == name }
        }
        if contains(.hiddenCommands) { proxy.refuse("ERR unknown command 'CLIENT'") { $0.name == "CLIENT" } }
        guard !isDisjoint(with: [.declaredKeys, .noPubSubInScripts]) else { return }
        let prelude = prelude
        let digests = Dictionary(
            uniqueKeysWithValues: Script.all.map { ($0.sha1, SHA1.ofScript(Array((prelude + $0.source).utf8))) }
        )
        let restrict: @Sendable (RESPStream.Frame) -> RESPStream.Frame = { frame in
            let command = ProxiedCommand(frame.value)
            var words = command.words
            let script = command.text(1)
            words[1] = Array((command.name == "EVAL" ? prelude + script : digests[script] ?? script).utf8)
            return RESPStream.Frame(command: words)
        }
        proxy.when(times: .max / 2, .change(request: restrict, reply: \.self)) { $0.scriptKeys != nil }
    }

    /// One line of Lua before each script, which checks the commands of the script.
    private var prelude: String {
        let keys = """
            if name == 'PUBLISH' then return 'ERR Script attempted to access keys that do not hash to the same slot' end
            if name == 'TIME' or name == 'PUBSUB' then return end
            for _, declared in ipairs(KEYS) do if key == declared then return end end
            return 'ERR Script attempted to access an undeclared key'
            """
        let pubSub = "if name == 'PUBSUB' then return 'ERR This command is not allowed from script' end"
        return """
            local server = redis
            local function refusal(name, key)
            \(contains(.noPubSubInScripts) ? pubSub : "") \(contains(.declaredKeys) ? keys : "")
            end
            local redis = setmetatable({}, { __index = server })
            function redis.pcall(...) local err = refusal(...) return err and { err = err } or server.pcall(...) end
            function redis.call(...) local err = refusal(...) if err then error({ err = err }) end return server.call(...) end
            """.split(separator: "\n").joined(separator: " ") + " "
    }
}
