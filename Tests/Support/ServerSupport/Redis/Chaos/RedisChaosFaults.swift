import DistributedLocks
import Glibc
import TestSupport

/// What goes wrong with one server.
struct RedisChaosFaults {
    let server: TestRedisServer
    /// The file with the password of the user `alice`.
    let passwords: TemporaryFolder
    /// A client that takes locks away by force.
    let service: LockService
    let names: [String]

    /// The rights with which the server is started. The test and other libraries are the default user.
    static let accessRules = ["user default on nopass ~* &* +@all", "user alice on >p0 ~* &* +@all"]

    var all: [ChaosFault] { interruptions + refusals + losses + clocks + disks }

    /// The server does not answer for a while.
    private var interruptions: [ChaosFault] {
        [
            ChaosFault("the server stopped", begin: { try await server.pause() }, end: { server.resume() }),
            ChaosFault("the server killed, and started with its data") { duration in
                try await server.kill()
                try await Task.sleep(for: duration)
                try await server.restart(keepingData: true)
            },
            ChaosFault("a command that takes long") { duration in
                try await server.command(["DEBUG", "SLEEP", "\(duration / .seconds(1))"])
            },
            ChaosFault("clients held up (CLIENT PAUSE)") { duration in
                try await server.command(["CLIENT", "PAUSE", "\(Int(duration / .milliseconds(1)))"])
                try await Task.sleep(for: duration)
            },
            ChaosFault("all connections ended by the server") { _ in
                for kind in ["normal", "pubsub"] { try await server.command(["CLIENT", "KILL", "TYPE", kind]) }
            },
            ChaosFault("a flood of other clients") { duration in
                let words = ["redis-benchmark", "-p", "\(server.port)", "-c", "100", "-n", "10000000", "-q"]
                let nothing = try Descriptors.appending(to: "/dev/null")
                defer { close(nothing) }
                let flood = try ChildProgram(words, output: nothing, errors: nothing)
                try await Task.sleep(for: duration)
                try await blocking { flood.end(.now) }
            },
        ]
    }

    /// The server answers, and does not do what it is asked for.
    private var refusals: [ChaosFault] {
        [
            ChaosFault("scripts forgotten") { _ in try await server.command(["SCRIPT", "FLUSH"]) },
            ChaosFault("no memory left") { duration in
                try await server.command(["CONFIG", "SET", "maxmemory", "1"])
                try await Task.sleep(for: duration)
                try await server.command(["CONFIG", "SET", "maxmemory", "0"])
            },
            ChaosFault("a replica for a while, which refuses writes") { duration in
                try await server.follow(1)
                try await Task.sleep(for: duration)
                try await server.promote()
            },
            ChaosFault("the password changed") { _ in
                let password = "p\(UInt64.random(in: 0..<UInt64.max))"
                rename(try passwords.file("next", "\(password)\n"), passwords.file("password"))
                try await server.command(["ACL", "SETUSER", "alice", "resetpass", ">\(password)"])
                try await server.command(["CLIENT", "KILL", "USER", "alice"])
            },
        ]
    }

    /// Locks are lost.
    private var losses: [ChaosFault] {
        [
            ChaosFault("the server started without its data", loss: .notes) { _ in
                try await server.kill()
                try await server.restart(keepingData: false)
            },
            ChaosFault("all data deleted", loss: .notes) { _ in try await server.command(["FLUSHALL"]) },
            ChaosFault("locks taken by force", loss: .everything) { _ in
                for name in names { _ = try await service.forceRelease(name) }
            },
        ]
    }

    /// The server's clock is set. A lease ends as much later or earlier; tokens grow all the same.
    private var clocks: [ChaosFault] {
        guard let clock = server.options.clock else { return [] }
        return [
            ChaosFault("the server's clock behind for a while", loss: .everything) { duration in
                try clock.set(ahead: .zero - duration)
                try await Task.sleep(for: duration)
                try clock.set(ahead: .zero)
            },
            ChaosFault("the server's clock ahead for a while", loss: .everything) { duration in
                try clock.set(ahead: duration)
                try await Task.sleep(for: duration)
                try clock.set(ahead: .zero)
            },
        ]
    }

    /// The server has no room for what it has to write down before it answers: it ends, and is started again.
    private var disks: [ChaosFault] {
        guard let disk = server.options.disk else { return [] }
        return [
            ChaosFault("the server's disk full") { duration in
                try disk.fill()
                try await Task.sleep(for: duration)
                disk.makeRoom()
                try await server.restart(keepingData: true)
            }
        ]
    }
}
