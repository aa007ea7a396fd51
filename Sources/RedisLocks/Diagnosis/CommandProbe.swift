import DistributedLocks
import NetworkSupport

/// Finds the commands that a user lacks, or that a server hides or refuses in scripts, by sending each one.
///
/// Every script declares its keys, and they are in one slot: sharded services run no other scripts.
///
/// This is a part of `dlock doctor`. Each finding says what a missing command costs, and how to get it. The probe uses
/// the keys of a lock that no client uses, and leaves no key behind.
struct CommandProbe {
    /// A command that cannot be used.
    private struct Lack {
        enum Cause {
            /// The user lacks this rule of `ACL SETUSER`.
            case rule(String)
            case hidden
            /// The server has the command, but not for scripts.
            case script(RESPError)
        }

        let command: NeededCommand
        let cause: Cause
    }

    private static let scripts = Finding.Check("scripts", why: "Each step of a lock is a Lua script in the server.")

    private let configuration: RedisConfiguration
    private let lock: String
    /// The key with the lock's last fencing token.
    private let fence: String
    private let channel: String

    /// Prepares the probe, with the keys of a lock that no client uses.
    init(_ configuration: RedisConfiguration, _ keys: LockKeys) {
        self.configuration = configuration
        (lock, fence) = (keys.lock.text, keys.companion(.fence).text)
        channel = "\(configuration.keyPrefix)dlock:doctor"
    }

    /// A replica runs no script that writes, so it is only asked directly.
    func run(_ server: ServerProbe, isPrimary: Bool, hasReplicas: Bool) async throws -> [Finding] {
        let scripting = isPrimary ? try await refusal(in: server.ask([script("")])[0]) : nil
        let usesScripts = isPrimary && scripting == nil
        let harmless = NeededCommand.harmless(
            lock: lock,
            fence: fence,
            channel: channel,
            isCluster: configuration.topology == .cluster,
            waiting: configuration.requiredReplicas > 0 ? .confirmation : .durability
        )
        var lacks = try await lacking(among: harmless, server, usesScripts: usesScripts)
        // Commands that make a key are tried only if that key can be deleted again.
        if !lacks.contains(where: { $0.command.right == "del" }) {
            lacks += try await lacking(among: NeededCommand.writing(fence: fence), server, usesScripts: usesScripts)
        }
        if !configuration.isDurable || !hasReplicas { lacks.removeAll { $0.command.cost == .durability } }
        var findings = rights(lacks)
        if usesScripts { findings += scripts(lacks) }
        if let scripting, scripting.code != "NOPERM" {
            let remedy = "Enable Lua scripts in the server, or use another one."
            findings.append(Self.scripts.unfit("the server runs no script: \(Self.quote(scripting))", remedy: remedy))
        }
        return findings
    }

    private func lacking(among commands: [NeededCommand], _ server: ServerProbe, usesScripts: Bool) async throws
        -> [Lack]
    {
        let calls = usesScripts ? commands.compactMap(\.script) : []
        // One write, so that a cancellation cannot come between making a key and deleting it.
        let replies = try await server.ask(commands.map(\.command) + calls.map(script))
        var inScripts = replies.dropFirst(commands.count)
        return zip(commands, replies).compactMap { command, reply in
            let direct = cause(of: reply, to: command)
            guard command.script != nil, let inScript = inScripts.popFirst() else {
                return direct.map { Lack(command: command, cause: $0) }
            }
            // What only scripts use may be hidden outside of them.
            if case .error = inScript, let direct { return Lack(command: command, cause: direct) }
            return refusal(in: inScript).map { Lack(command: command, cause: .script($0)) }
        }
    }

    private func script(_ call: String) -> RedisCommand {
        RedisCommand("EVAL", "\(call) return 1", "2", lock, fence, channel)
    }

    /// The error in a reply, unless it is only about the server's current state, and so shows no lack.
    private func refusal(in reply: RESPValue) -> RESPError? {
        guard case .error(let error) = reply, !error.insideScript.isAboutState else { return nil }
        return error.insideScript
    }

    private func cause(of reply: RESPValue, to command: NeededCommand) -> Lack.Cause? {
        guard case .error(let error) = reply else { return nil }
        guard error.code == "NOPERM" else { return error.isAboutMissingCommand ? .hidden : nil }
        let prefix = configuration.keyPrefix
        // NOPERM is about the command itself, a channel, or a key. Each needs another kind of ACL rule.
        if error.message.contains("to run") { return .rule("+\(command.right)") }
        if ["subscribe", "publish"].contains(command.right) { return .rule("&\(prefix)dlock:*") }
        return .rule(prefix.isEmpty ? "~*" : "~\(prefix)* ~{\(prefix)*")
    }

    /// One finding for the rules that the user lacks, and one for the commands that the server hides.
    private func rights(_ lacks: [Lack]) -> [Finding] {
        var (rules, denied, hidden): (Set<String>, [NeededCommand], [NeededCommand]) = ([], [], [])
        for lack in lacks {
            switch lack.cause {
            case .rule(let rule):
                rules.insert(rule)
                denied.append(lack.command)
            case .hidden: hidden.append(lack.command)
            case .script: break
            }
        }
        let (check, list) = (Finding.Check.rights, rules.sorted().joined(separator: " "))
        let findings = [
            check.lacking(
                denied,
                "the user lacks \(list)",
                remedy: "Add \(list) to the user (ACL SETUSER), unless a service forbids that."
            ),
            check.lacking(
                hidden,
                "the server does not offer \(hidden.names)",
                remedy: "Undo rename-command. If a service hides it, accept the cost or use another server."
            ),
        ].compactMap(\.self)
        return findings.isEmpty ? [check.ok("the user has all that locks use")] : findings
    }

    private func scripts(_ lacks: [Lack]) -> [Finding] {
        let refused = lacks.compactMap { lack -> (command: NeededCommand, error: RESPError)? in
            if case .script(let error) = lack.cause { (lack.command, error) } else { nil }
        }
        guard let error = refused.first?.error else {
            return [Self.scripts.ok("they run, and have no limits of their own")]
        }
        let isAboutSlots = refused.allSatisfy { $0.error.description.lowercased().contains("slot") }
        let remedy =
            isAboutSlots
            ? "A hash tag in the prefix puts locks and messages into one slot: write prefix={locks}: into the URL of every client."
            : "Allow that in the server. If a service does not, accept the cost or use another server."
        let commands = refused.map(\.command)
        let found = "scripts may not call \(commands.names) (\(Self.quote(error)))"
        return [Self.scripts.lacking(commands, found, remedy: remedy)].compactMap(\.self)
    }

    private static func quote(_ error: RESPError) -> Substring { error.description.prefix(200) }
}

extension [NeededCommand] {
    fileprivate var names: String { Set(map(\.name)).sorted().joined(separator: ", ") }
}

extension Finding.Check {
    /// The finding that commands are missing, with what that costs; `nil` if none is.
    fileprivate func lacking(_ commands: [NeededCommand], _ found: String, remedy: String) -> Finding? {
        let costs = NeededCommand.Cost.allCases.filter { cost in commands.contains { $0.cost == cost } }
        if let fatal = costs.first(where: \.isFatal) { return unfit("\(found): \(fatal.rawValue)", remedy: remedy) }
        guard !costs.isEmpty else { return nil }
        return warning("\(found): \(costs.map(\.rawValue).joined(separator: "; "))", remedy: remedy)
    }
}
