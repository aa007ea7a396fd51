import Foundation
import Testing

@testable import ServerSupport

/// The messages and exit codes of `dlock` without a usable ZooKeeper server.
@Suite(.timeLimit(.minutes(10))) struct ZooKeeperFailureTests {
    @Test func `The exit code is 69 if no server answers at the address`() async throws {
        try await TestZooKeeperServer.with { server in
            try await server.pause()
            let tool = CommandLineTool(store: "zookeeper://\(server.address)/locks?timeout=500ms&connect-wait=1s")
            for command in ConnectingTests.commands {
                let finished = try await tool.run(command)
                #expect(finished.exitCode == 69)
                #expect(finished.output == "")
                #expect(finished.errors.contains(server.address))
            }
        }
    }

    @Test func `The password comes from the environment, and decides who may take the lock`() async throws {
        let server = try await SharedZooKeeper.server()
        let folder = SharedZooKeeper.freshPath()
        var owner = server.tool(folder: folder, user: "me@", "acl=creator")
        #expect(try await owner.run("run", "x", "--", "true").exitCode == 64, "no password")
        owner.environment["DLOCK_ZOOKEEPER_PASSWORD"] = "secret-\(UUID().uuidString)"
        let holder = try await owner.hold("x")
        #expect(try await owner.status("x").holders.first?.pid == holder.processID)

        var other = server.tool(folder: folder, user: "me@", "acl=creator", "password-env=SECRET")
        other.environment["SECRET"] = "another secret"
        for tool in [server.tool(folder: folder), other] {
            for command in [["run", "--no-wait", "x", "--", "echo", "ran"], ["status", "x"]] {
                let denied = try await tool.run(command)
                #expect(denied.exitCode == 77, "\(denied.errors)")
                #expect(denied.output == "")
                #expect(!denied.errors.contains("secret"))
            }
        }
        other.environment["SECRET"] = owner.environment["DLOCK_ZOOKEEPER_PASSWORD"]
        #expect(try await other.run("run", "--no-wait", "x", "--", "echo", "ran").exitCode == 75)
        try await holder.release()
        #expect(try await other.run("run", "--no-wait", "x", "--", "echo", "ran").output == "ran\n")
    }

    @Test func `A password in the URL is not passed on`() async throws {
        let dlock = try await SharedZooKeeper.server().tool(user: "me:secret@", "acl=creator")
        let finished = try await dlock.run("run", "x", "--", "env")
        #expect(finished.exitCode == 0)
        let stores = finished.output.split(separator: "\n").filter { $0.contains("zookeeper://me@") }
        #expect(Set(stores.map { $0.prefix { $0 != "=" } }) == ["DLOCK_STORE", "DLOCK_HELD_STORE"])
        #expect(!finished.output.contains("secret"))
    }
}
