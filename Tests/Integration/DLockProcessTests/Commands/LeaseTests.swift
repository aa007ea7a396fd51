import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// `dlock acquire`, `renew`, `check` and `release`: a lock without a process.
@Suite(.timeLimit(.minutes(10))) struct LeaseTests {
    private let tool = CommandLineTool()

    @Test func `A lock is held across the steps of a pipeline`() async throws {
        try await TestedStore.redis.with { tool in
            let acquired = try await tool.run("acquire", "--ttl", "10m", "--label", "pipeline 7", "deploy")
            #expect(acquired.exitCode == 0 && acquired.errors == "")
            let lease = acquired.output.trimmingCharacters(in: .newlines)
            let holder = try #require(try await tool.status("deploy").holders.first)
            #expect(holder.label == "pipeline 7" && holder.pid == nil)

            let busy = try await tool.run("run", "--no-wait", "deploy", "--", "true")
            #expect(busy.exitCode == 75)
            let other = try await tool.run("acquire", "--ttl", "10m", "-n", "-E", "3", "deploy")
            #expect(
                other.exitCode == 3 && other.output == ""
                    && other.errors.hasPrefix("dlock: \"deploy\" is busy: held by")
            )

            #expect(try await tool.run("renew", "--ttl", "5m", lease).exitCode == 0)
            let checked = try await tool.run("check", lease)
            #expect(checked.exitCode == 0)
            #expect(checked.output.hasPrefix("\"deploy\" is held for another "))
            #expect(checked.output.hasSuffix(", fencing token \(try #require(holder.token))\n"))
            let json = try await tool.run("check", "--json", lease).json()
            #expect(json["lease"] as? String == lease && json["mode"] as? String == "exclusive")
            #expect(json["token"] as? UInt64 == holder.token)
            let remaining = try #require(json["remaining_seconds"] as? Double)
            #expect(remaining > 200 && remaining <= 300)

            #expect(try await tool.run("release", lease).exitCode == 0)
            #expect(try await tool.status("deploy").held == false)
            for verb in ["release", "renew", "check"] {
                let late = try await tool.run(verb, lease)
                #expect(late.exitCode == 80 && late.output == "")
                let reason =
                    "its lease has expired, or has been released; or it belongs to a store other than \(tool.store)"
                #expect(late.errors == "dlock: lost the lock \"deploy\": \(reason)\n")
            }
        }
    }

    @Test func `A lease that cannot be printed is given back`() async throws {
        try await TestedStore.redis.with { tool in
            let full = try await tool.shell("dlock acquire --ttl 10m x > /dev/full")
            #expect(full.exitCode == 74)
            #expect(full.errors == "dlock: cannot write to standard output: No space left on device\n")
            #expect(try await tool.run("list").output == "")
        }
    }

    @Test func `A signal ends the wait, and leaves nothing`() async throws {
        try await TestedStore.redis.with { tool in
            let holder = try await tool.hold("x")
            let waiter = try tool.start("acquire", "--ttl", "10m", "x")
            try await tool.waitUntil("x", waiters: 1)
            waiter.signal(SIGTERM)
            #expect(try await waiter.finished().exitCode == 128 + SIGTERM)
            try await tool.waitUntil("x", holders: 1, waiters: 0)
            try await holder.release()
            #expect(try await tool.run("list").output == "")
        }
    }

    @Test func `Where locks end with their process, it says what to do`() async throws {
        let refused = try await tool.run("acquire", "--ttl", "10m", "x")
        #expect(refused.exitCode == 64)
        #expect(
            refused.errors.hasSuffix(
                "does not support leases without a process: use Redis, PostgreSQL or Kubernetes for those\n"
            )
        )
        #expect(try await tool.run("list").output == "")
    }

    @Test func `Other text is no lease`() async throws {
        for verb in ["renew", "check"] {
            let wrong = try await tool.run(verb, "deploy")
            #expect(wrong.exitCode == 64)
            #expect(wrong.errors.contains("\"deploy\" is not a lease from 'dlock acquire'"))
        }
    }

    @Test(arguments: ["renew", "check", "release"])
    func `The error for a lease of a newer version differs from that for other text`(_ verb: String) async throws {
        let refused = try await tool.run(verb, "lease2:0123:x:deploy")
        #expect(refused.exitCode == 64)
        #expect(
            refused.errors.contains("was written by a newer version of dlock; upgrade this one"),
            "\(refused.errors)"
        )
    }
}
