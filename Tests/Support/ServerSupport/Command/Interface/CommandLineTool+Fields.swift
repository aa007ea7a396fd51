import Foundation
import TestSupport
import Testing

/// The members of the JSON that `dlock` prints, as lines of an ``InterfaceList``. `store` names the store in them.
extension CommandLineTool {
    /// Of a permit, a waiter, and a name that is no text. The forced release ends the holder.
    func lockFields(in store: String) async throws -> Set<String> {
        let watch = try start("watch", "--json", "--interval", "10ms", "--changes", "2")
        let holder = try await hold("x", "--permits", "1", "--label", "me")
        let waiter = try start("run", "--permits", "1", "x", "--", "true")
        try await waitUntil("x", waiters: 1)
        let bytes = try await shell(#"dlock status --json "$(printf '\377')""#).output
        var lines = try Self.fields("status", store, [try await run("status", "--json", "x").output, bytes])
        lines.formUnion(try Self.fields("list", store, [try await run("list", "--json").output]))
        let changes = try await watch.finished().output.split(separator: "\n").map(String.init)
        lines.formUnion(try Self.fields("watch", store, changes))
        lines.formUnion(try Self.fields("release", store, [try await run("release", "--force", "--json", "x").output]))
        _ = try await holder.finished()
        _ = try await waiter.finished()
        let bench = try await run("bench", "--json", "--scenario", "cycle", "--duration", "10ms").output
        lines.formUnion(try Self.fields("bench", store, [bench]))
        return lines
    }

    /// Of a sequence, with its history.
    func sequenceFields(in store: String) async throws -> Set<String> {
        let holder = try await hold("deploy", "--record", "--sequence", "1")
        let waiter = try start("run", "--record", "--sequence", "2", "deploy", "--", "true")
        try await waitUntil("deploy", waiters: 1)
        let status = try await run("status", "--json", "deploy").output
        try await holder.release()
        _ = try await waiter.finished()
        let history = try await run("history", "--json", "deploy").output
        return try Self.fields("status", store, [status]).union(Self.fields("history", store, [history]))
    }

    /// Of a pool with a waiter, with its history.
    func poolFields(in store: String) async throws -> Set<String> {
        let holder = try await hold("gpu", "--record", "--one-of", "0")
        let waiter = try start("run", "--one-of", "0", "gpu", "--", "true")
        try await waitUntil("gpu", waiters: 1)
        let status = try await run("status", "--json", "gpu").output
        let history = try await run("history", "--json", "gpu").output
        try await holder.release()
        _ = try await waiter.finished()
        return try Self.fields("status", store, [status]).union(Self.fields("history", store, [history]))
    }

    /// Of the history of a run that was replaced.
    func replacedFields(in store: String) async throws -> Set<String> {
        let former = try await hold("preview", "--record", "--replaceable")
        try await run("run", "preview", "--", "true")
        _ = try await former.finished()
        return try Self.fields("history", store, [try await run("history", "--json", "preview").output])
    }

    /// Of a `dlock hold`.
    func holdFields(in store: String) async throws -> Set<String> {
        let script = """
            handle=$(mktemp) && exec 9>>"$handle" && rm "$handle" || exit
            dlock hold --fd 9 script && dlock status --json script && dlock release --fd 9
            """
        return try Self.fields("status", store, [try await shell(script).output])
    }

    /// Of a waiter that goes next, behind a paused holder.
    func urgentFields(in store: String) async throws -> Set<String> {
        let holder = try await hold("hotfix", "--ttl", "10m")
        let waiter = try start("run", "--next", "hotfix", "--", "true")
        try await waitUntil("hotfix", waiters: 1)
        holder.signal(SIGSTOP)
        try await TestSupport.waitUntil("the pause") { processState(holder.processID) == "T" }
        let status = try await run("status", "--json", "hotfix").output
        holder.signal(SIGCONT)
        try await holder.release()
        _ = try await waiter.finished()
        return try Self.fields("status", store, [status])
    }

    /// Of a detached lease, a reservation and the doctor, on a store whose leases expire.
    func serverFields(in store: String) async throws -> Set<String> {
        // Only a warning has a remedy. A stock Redis gives none, unless the lease is too short.
        let shortLease = store == "Redis" ? ["--ttl", "1s"] : []
        var lines = try Self.fields("doctor", store, [try await run(["doctor", "--json"] + shortLease).output])
        for words in [["step"], ["--one-of", "a", "boards"]] {
            let lease = try await run(["acquire", "--json", "--ttl", "10m"] + words)
            let text = try #require(try lease.json()["lease"] as? String)
            lines.formUnion(try Self.fields("acquire", store, [lease.output]))
            lines.formUnion(try Self.fields("check", store, [try await run("check", "--json", text).output]))
        }
        return lines
    }

    /// The members of several outputs of a command.
    static func fields(_ command: String, _ store: String, _ texts: [String]) throws -> Set<String> {
        Set(try JSONFields.lines(of: texts).map { "dlock \(command), \(store): \($0)" })
    }
}
