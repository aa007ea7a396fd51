import Foundation
import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

@Suite(.timeLimit(.minutes(10))) struct LookingTests {
    private let tool = CommandLineTool()

    @Test func `status shows a free name, a held one, and its waiters`() async throws {
        #expect(try await tool.run("status", "x").output == "x: free\n")
        let holder = try await tool.hold("x", "--label", "me")
        let waiter = try tool.start("run", "x", "--", "true")
        try await tool.waitUntil("x", waiters: 1)
        let status = try await tool.status("x")
        #expect(status.holders.first?.pid == holder.processID)
        #expect(status.holders.first?.label == "me")
        #expect(status.holders.first?.token ?? 0 > 0)
        #expect(status.waiters.first?.pid == waiter.processID)
        let text = try await tool.run("status", "x").output
        #expect(text.contains("x: locked, 1 waiting"))
        #expect(text.contains("pid \(holder.processID), me"))
        let list = try await tool.run("list", "--json").json(as: [Finished.Members].self)
        #expect(list.map { $0["name"] as? String } == ["x"])
        holder.send()
        #expect(try await waiter.finished().exitCode == 0)
        #expect(try await tool.run("list").output == "")
        #expect(try await tool.run("list", "--json").json(as: [String].self) == [])
    }

    @Test func `A forced release names the holder, and the next waiter goes on`() async throws {
        let holder = try tool.start("run", "x", "--", "sleep", "900")
        try await tool.waitUntil("x", holders: 1)
        let waiter = try tool.start("run", "x", "--", "echo", "mine")
        try await tool.waitUntil("x", waiters: 1)
        let answer = try await tool.run("release", "--force", "--json", "x").json()
        let released = try #require(answer["released"] as? [[String: Any]])
        #expect(released.map { $0["pid"] as? Int32 } == [holder.processID])
        #expect(try await holder.finished().exitCode == 80)
        #expect(try await waiter.finished().output == "mine\n")
    }

    @Test func `A watcher sees holders and waiters come and go`() async throws {
        let watcher = try tool.start("watch", "--json", "--interval", "20ms", "--changes", "2")
        let holder = try await tool.hold("x")
        try await watcher.waitForOutput("acquired")
        holder.send()
        let finished = try await watcher.finished()
        #expect(finished.exitCode == 0)
        let events = try finished.jsonLines()
        #expect(events.map { $0["event"] as? String } == ["acquired", "released"])
        #expect(events.allSatisfy { $0["name"] as? String == "x" })
        _ = try await holder.finished()
    }

    @Test func `A watcher ends with a signal`() async throws {
        let holder = try await tool.hold("x")
        let watcher = try tool.start("watch", "--interval", "20ms")
        try await watcher.waitForOutput("x: held by ")
        watcher.signal(SIGTERM)
        #expect(try await watcher.finished().exitCode == 128 + SIGTERM)
        try await holder.release()
    }

    @Test(arguments: ["memory:", ""])
    func `The benchmark prints the documented fields, and finds no violation`(_ store: String) async throws {
        let store = store.isEmpty ? tool.store : store
        let finished = try await tool.run("bench", "--json", "--duration", "1s", "--store", store)
        #expect(finished.exitCode == 0)
        let results = try finished.jsonLines()
        #expect(results.map { $0["scenario"] as? String } == ["cycle", "parallel", "handoff"])
        let fields: Set = [
            "store", "scenario", "clients", "active", "operations", "seconds", "ops_per_second", "p50_us", "p90_us",
            "p99_us", "max_us", "overtakes", "violations", "client_cpu_seconds",
        ]
        for result in results {
            #expect(Set(result.keys) == fields)
            #expect(result["operations"] as? Int ?? 0 > 0)
            #expect(result["violations"] as? Int == 0)
            #expect(result["active"] as? Int == result["clients"] as? Int)
            #expect(result["overtakes"] as? Int == 0)
            #expect(result["p50_us"] as? Double ?? 0 > 0)
        }
    }

    /// `clients` is the expected number in each of the three scenarios of `dlock bench`.
    @Test(arguments: [("5", [1, 5, 5]), ("1", [1, 1, 2])])
    func `The benchmark takes one number of clients for all scenarios`(_ number: String, _ clients: [Int]) async throws
    {
        let bench = try await tool.run("bench", "--clients", number, "--duration", "10ms", "--json")
        #expect(bench.exitCode == 0, "\(bench.errors)")
        #expect(try bench.jsonLines().map { $0["clients"] as? Int } == clients)
    }

    @Test(arguments: ["scoped", "yielding", "fresh"])
    func `The benchmark measures withLock, and a new name for each lock`(_ scenario: String) async throws {
        let finished = try await tool.run("bench", "--json", "--scenario", scenario, "--duration", "300ms")
        let results = try finished.jsonLines()
        let result = try #require(results.first)
        #expect(finished.exitCode == 0 && results.count == 1)
        #expect(result["scenario"] as? String == scenario && result["clients"] as? Int == 64)
        #expect(result["operations"] as? Int ?? 0 > 0 && result["violations"] as? Int == 0)
    }

    @Test(arguments: [SIGINT, SIGTERM])
    func `Every command ends with a signal`(_ signal: Int32) async throws {
        let bench = try tool.start("bench", "--scenario", "cycle", "--duration", "15m")
        try await Task.sleep(for: .milliseconds(300))
        bench.signal(signal)
        let finished = try await bench.finished()
        #expect(finished.exitCode == 128 + signal)
        #expect(finished.diedOfSignal)
    }

    @Test(arguments: ["bash", "zsh", "fish"])
    func `Completions are printed for each shell`(_ shell: String) async throws {
        let finished = try await tool.run("--generate-completion-script", shell)
        #expect(finished.exitCode == 0)
        #expect(finished.output.contains("hold-at-most"))
    }

    @Test func `Help names every exit code`() async throws {
        let help = try await tool.run("--help").output
        for code in ["64", "69", "75", "77", "80", "126, 127", "128+n", "71", "74"] { #expect(help.contains(code)) }
    }
}
