import Foundation
import TestSupport
import Testing

@testable import DLockCommands
@testable import DistributedLocks
@testable import ServerSupport

/// What clients of `dlock serve` rely on: see ``InterfaceList``.
@Suite(.timeLimit(.minutes(10))) struct ServeInterfaceTests {
    @Test func `Every request and each of its fields is accepted`() async throws {
        let requests = [
            #""id":0,"names":["a"],"clock":0"#,
            #""id":1,"names":["b",{"hex":"ff00"}],"clock":0.5,"timeout_seconds":60.5,"label":"report""#,
            #""id":2,"names":["c"],"clock":1,"ttl_seconds":900.5,"hold_at_most_seconds":900.5"#,
            #""id":3,"names":["d"],"clock":1,"shared":true"#,
            #""id":4,"names":["e"],"clock":1,"shared":false,"permits":2"#,
            #""id":5,"names":["f"],"clock":1,"one_of":["x","y"],"count":2,"pick":"first""#,
            #""id":6,"names":["g"],"clock":1,"one_of":["x"],"pick":"random""#,
            #""id":7,"names":["h"],"clock":1,"timeout_seconds":null,"one_of":null,"label":null"#,
        ]
        let acquisitions = requests.map { #"{"op":"acquire",\#($0)}"# }
        let releases = requests.indices.map { #"{"op":"release","id":\#($0)}"# }
        let clock = #"{"op":"clock","clock":1.5}"#
        try await TestedStore.folder.withURL { url in
            let serve = try ServeProcess(url)
            for line in acquisitions + [clock] { serve.process.send(line) }
            for id in requests.indices { try await serve.event("held", of: id) }
            for line in releases { serve.process.send(line) }
            for id in requests.indices { #expect(try await serve.event("ended", of: id).error == nil) }
            #expect(try serve.events(of: nil).compactMap(\.error) == [])
            try await serve.close()
        }
        let others = try await requestsOfJobsAndLeaders() + questions()
        try InterfaceList.serveRequests.expect(Set(acquisitions + releases + [clock] + others))
    }

    @Test func `Every event has its fields`() async throws {
        var lines = try await ServeProcess("nosuchstore://").describe("error", of: nil, as: "a wrong URL")
        try await ClientScene.with(.folder) { scene in
            let serve = try ServeProcess(scene.url)
            lines.formUnion(try await serve.describe("hello", of: nil, as: "the start"))
            lines.formUnion(try await serve.operations().map { "the start, hello: .ops[] = \($0)" })
            lines.formUnion(try await holds(serve))
            lines.formUnion(try await refusals(serve))
            lines.formUnion(try await loss(serve, in: scene))
            lines.formUnion(try await overlongHold(serve))
            lines.formUnion(try await job(serve))
            lines.formUnion(try await earlyJob(serve))
            lines.formUnion(try await unrecordedJob(serve, in: scene))
            lines.formUnion(try await term(serve))
            lines.formUnion(try await status(serve, in: scene))
            try await serve.close()
        }
        try await TestedStore.redis.withServer(.own) { server in
            let serve = try ServeProcess(server.url(for: .patient))
            lines.formUnion(try await renewal(serve))
            lines.formUnion(try await pendingRelease(serve, on: server))
            try await serve.close()
        }
        lines.formUnion(try await warning())
        try InterfaceList.serveEvents.expect(lines)
    }

    @Test func `Every error and every reason has its word`() throws {
        let name = try LockName("x")
        let errors: KeyValuePairs = [
            "busy": LockError.busy(name, Contention()),
            "timed out": .timedOut(name, after: .zero, Contention()),
            "lost": .lost(name, .expired),
            "store unreachable": .unreachable(store: "", reason: ""),
            "store failed": .storeFailed(store: "", reason: ""),
            "denied": .denied(store: "", reason: ""),
            "unsupported": .unsupported(store: "", feature: ""),
            "invalid": .invalid(""),
        ]
        let reasons: KeyValuePairs = [
            "expired": LossReason.expired,
            "renewal denied": .denied(""),
            "renewal failed": .storeFailed(""),
            "held too long": .heldTooLong,
            "released by force": .revoked,
            "removed": .removed,
            "session ended": .sessionEnded,
        ]
        let errorLines = errors.map { "error \(ServeFailure($1).kind): \($0)" }
        let reasonLines = reasons.map { "reason \($1.protocolWord): \($0)" }
        let limit = ServeFailure.tooManyRequests(limit: 1)
        let limitLines = ["error \(limit.kind): too many requests", "reason \(limit.reason ?? ""): too many requests"]
        let run = OnceRun(slot: .named("v1"), began: UnixTime(microseconds: 0), holder: Holder())
        let jobLines = ["error \(ServeFailure(JobFailedError(name: name, run: run)).kind): job failed"]
        try InterfaceList.serveWords.expect(Set(errorLines + reasonLines + limitLines + jobLines))
    }

    // MARK: Requests

    /// Checks that each is granted and released, and returns their lines.
    private func requestsOfJobsAndLeaders() async throws -> [String] {
        let limits = #""timeout_seconds":60.5,"ttl_seconds":900.5,"hold_at_most_seconds":900.5,"label":"report""#
        let requests: [(operation: String, fields: String, release: String)] = [
            ("once", #","each":"hour""#, ""),
            ("once", #","each":"day","zone":"Europe/Berlin""#, #","outcome":"succeeded""#),
            ("once", #","each":"week","guarantee":"at_most_once""#, #","outcome":"failed""#),
            ("once", #","each":"month","guarantee":"at_least_once""#, #","outcome":"not_started""#),
            ("once", #","per_seconds":86400.5,"from_seconds":0.5"#, #","outcome":null"#),
            ("once", #","slot":"v1",\#(limits)"#, ""),
            ("lead", "", ""),
            ("lead", #","ttl_seconds":900.5,"label":"server-1""#, ""),
            ("once", #","each":"day","rerun":true,"period":"2024-01-07","no_timeout":true"#, ""),
        ]
        let openings = requests.enumerated().map { id, request in
            #"{"op":"\#(request.operation)","id":\#(id),"names":["job-\#(id)"],"clock":0\#(request.fields)}"#
        }
        let releases = requests.enumerated().map { id, request in #"{"op":"release","id":\#(id)\#(request.release)}"# }
        try await TestedStore.folder.withURL { url in
            let serve = try ServeProcess(url)
            for line in openings { serve.process.send(line) }
            for id in requests.indices { try await serve.event("held", of: id) }
            for line in releases { serve.process.send(line) }
            for id in requests.indices { #expect(try await serve.event("ended", of: id).error == nil) }
            try await serve.close()
        }
        return openings + releases
    }

    /// Checks that each is answered, and returns their lines.
    private func questions() async throws -> [String] {
        let requests = [
            #"{"op":"connect","id":0}"#,
            #"{"op":"connect","id":1,"timeout_seconds":60.5}"#,
            #"{"op":"status","id":2,"names":["a"]}"#,
            #"{"op":"history","id":3,"names":["a"]}"#,
        ]
        try await TestedStore.folder.withURL { url in
            let serve = try ServeProcess(url)
            for line in requests { serve.process.send(line) }
            for id in requests.indices { #expect(try await serve.event("ended", of: id).error == nil) }
            try await serve.close()
        }
        return requests
    }

    // MARK: Scenes

    private func holds(_ serve: ServeProcess) async throws -> Set<String> {
        let requests: [String: [String: any Sendable]] = [
            "a lock": [:], "a pool": ["one_of": ["a"]], "a limited hold": ["hold_at_most_seconds": 900],
        ]
        var lines: Set<String> = []
        for (scene, options) in requests {
            let id = try serve.request([scene], options)
            lines.formUnion(try await serve.describe("held", of: id, as: scene))
            try await serve.release(id)
            lines.formUnion(try await serve.describe("ended", of: id, as: scene))
        }
        return lines
    }

    private func refusals(_ serve: ServeProcess) async throws -> Set<String> {
        try await serve.hold(["busy"])
        let attempt = try serve.request(["busy"], ["timeout_seconds": 0])
        let wrong = try serve.request(["job"], ["ttl_seconds": "long"])
        serve.process.send("nonsense")
        var lines = try await serve.describe("ended", of: attempt, as: "a try")
        lines.formUnion(try await serve.describe("ended", of: wrong, as: "a wrong request"))
        lines.formUnion(try await serve.describe("error", of: nil, as: "a bad line"))
        return lines
    }

    private func loss(_ serve: ServeProcess, in scene: ClientScene) async throws -> Set<String> {
        let id = try await serve.hold(["revoked"])
        _ = try await scene.service.forceRelease("revoked")
        let lost = try await serve.describe("lost", of: id, as: "a forced release")
        _ = try await serve.end(id)
        return try await lost.union(serve.describe("ended", of: id, as: "a forced release"))
    }

    private func overlongHold(_ serve: ServeProcess) async throws -> Set<String> {
        let id = try serve.request(["overlong"], ["hold_at_most_seconds": 0.5])
        let lines = try await serve.describe("released", of: id, as: "an overlong hold")
        _ = try await serve.end(id)
        return lines
    }

    private func job(_ serve: ServeProcess) async throws -> Set<String> {
        // This period has begun an hour ago, so both requests are in it.
        let start = Int(Date().timeIntervalSince1970) - 3_600
        let options: [String: any Sendable] = ["op": "once", "per_seconds": 86_400, "from_seconds": start]
        let first = try serve.request(["report"], options)
        var lines = try await serve.describe("held", of: first, as: "a job")
        serve.reportSuccess(of: first)
        lines.formUnion(try await serve.describe("ended", of: first, as: "a job"))
        let second = try serve.request(["report"], options)
        lines.formUnion(try await serve.describe("ended", of: second, as: "a job that has run"))
        return lines
    }

    private func earlyJob(_ serve: ServeProcess) async throws -> Set<String> {
        let start = Int(Date().timeIntervalSince1970) + 29
        let id = try serve.request(["early"], ["op": "once", "per_seconds": 86_400, "from_seconds": start])
        let lines = try await serve.describe("waiting", of: id, as: "an early job")
        _ = try await serve.end(id)
        return lines
    }

    private func unrecordedJob(_ serve: ServeProcess, in scene: ClientScene) async throws -> Set<String> {
        let id = try await serve.hold(["unrecorded"], ["op": "once", "slot": "v1", "guarantee": "at_least_once"])
        _ = try await scene.service.forceRelease("unrecorded")
        try await serve.event("lost", of: id)
        serve.reportSuccess(of: id)
        return try await serve.describe("ended", of: id, as: "a job without its lock")
    }

    private func term(_ serve: ServeProcess) async throws -> Set<String> {
        let id = try serve.request(["scheduler"], ["op": "lead"])
        let held = try await serve.describe("held", of: id, as: "a term")
        try await serve.release(id)
        return try await held.union(serve.describe("ended", of: id, as: "a term"))
    }

    /// Of the name that `job(_:)` has run, with a holder and a waiter.
    private func status(_ serve: ServeProcess, in scene: ClientScene) async throws -> Set<String> {
        let holder = try await serve.hold(["report"])
        let waiter = try serve.request(["report"])
        try await scene.waitForWaiters(1, of: "report")
        serve.process.send(#"{"op":"status","id":1000,"names":["report"]}"#)
        let lines = try await serve.describe("ended", of: 1_000, as: "a status")
        try await serve.release(waiter, holder)
        return lines
    }

    private func warning() async throws -> Set<String> {
        let url = "redis://127.0.0.1:\(try Descriptors.freePort())?connect-wait=1h"
        let serve = try ServeProcess(url, environment: ["DLOCK_SERVE_WARNINGS": "1"])
        try serve.request(["job"])
        let lines = try await serve.describe("warning", of: nil, as: "an outage with DLOCK_SERVE_WARNINGS=1")
        try await serve.close()
        return lines
    }

    private func renewal(_ serve: ServeProcess) async throws -> Set<String> {
        var id = 0
        // After a stall, so short a lease is rightly lost before its renewal.
        try await waitUntil("a hold with a renewal") {
            id = try serve.request(["renewed"], ["ttl_seconds": 3])
            try await waitUntil("a renewal or a loss") { try serve.events(of: id).contains { $0.event != "held" } }
            _ = try await serve.end(id)
            return try serve.events(of: id).contains { $0.event == "renewed" }
        }
        let held = try await serve.describe("held", of: id, as: "a lease")
        return try await held.union(serve.describe("renewed", of: id, as: "a lease"))
    }

    private func pendingRelease(_ serve: ServeProcess, on server: any ServerUnderTest) async throws -> Set<String> {
        let id = try await serve.hold(["pending"])
        try await server.pause()
        defer { server.resume() }
        _ = try await serve.end(id)
        return try await serve.describe("ended", of: id, as: "a stopped server")
    }
}

extension ServeProcess {
    private struct Hello: Decodable {
        let ops: [String]
    }

    /// The requests that its `hello` lists.
    fileprivate func operations() async throws -> [String] {
        try await event("hello", of: nil)
        let line = try #require(process.lines.first)
        return try JSONDecoder().decode(Hello.self, from: Data(line.utf8)).ops
    }

    fileprivate func reportSuccess(of id: Int) {
        process.send(#"{"op":"release","id":\#(id),"outcome":"succeeded"}"#)
    }

    /// Waits for an event. Returns the types of its fields, and the values that clients compare.
    fileprivate func describe(_ name: String, of id: Int?, as scene: String) async throws -> Set<String> {
        try await event(name, of: id)
        let found = try process.lines.first { line in
            let event = try JSONDecoder().decode(Event.self, from: Data(line.utf8))
            return event.event == name && event.id == id
        }
        let line = try #require(found)
        let values = line.matches(of: /"(protocol|error|reason|pending|state)":"?(\w+)/).map {
            ".\($0.1) = \($0.2)"
        }
        return Set(try JSONFields.lines(of: [line]).union(values).map { "\(scene), \(name): \($0)" })
    }
}
