import Foundation
import TestSupport
import Testing

/// The built `dlock`, run as users run it: another process, with a store of its own.
struct CommandLineTool: Sendable {
    /// The static `dlock`, if `scripts/test --soak` tests that one. Its file is also named `dlock`.
    private static let staticPath = ProcessInfo.processInfo.environment["DLOCK_TEST_STATIC"]
    static let path = staticPath ?? PackageRoot.program("dlock")

    /// For other files of the test.
    let scratch = TemporaryFolder()
    /// The folder of the store, or its URL.
    let store: String
    /// More environment variables for each process.
    var environment: [String: String] = [:]

    /// Uses a folder that does not exist yet, unless a store is named.
    init(store: String? = nil) {
        let folder = scratch.file("store")
        self.store = store ?? folder
    }

    /// The words before a command that is to run under a lock.
    var supervising: [String] { [Self.path, "run", "--quiet", "--store", "file:\(store)", "child", "--"] }

    /// Runs to the end.
    @discardableResult
    func run(_ arguments: String..., environment: [String: String] = [:]) async throws -> Finished {
        try await run(arguments, environment: environment)
    }

    func run(_ arguments: [String], environment: [String: String] = [:]) async throws -> Finished {
        try await start(arguments, environment: environment).finished()
    }

    /// Starts, and leaves it running.
    func start(_ arguments: String...) throws -> RunningProcess { try start(arguments) }

    func start(_ arguments: [String], environment: [String: String] = [:]) throws -> RunningProcess {
        try launch([Self.path] + arguments, environment)
    }

    /// Runs a script of the shell to its end; `dlock` is the command in it, with this store.
    func shell(_ script: String, environment: [String: String] = [:]) async throws -> Finished {
        try await startShell(script, environment: environment).finished()
    }

    func startShell(_ script: String, environment: [String: String] = [:]) throws -> RunningProcess {
        let folder = URL(fileURLWithPath: Self.path).deletingLastPathComponent().path
        let usual = ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin"
        let path = ["PATH": "\(folder):/usr/local/sbin:/usr/sbin:/sbin:\(usual)"]
        return try launch(["/bin/sh", "-c", script], path.merging(environment) { $1 })
    }

    private func launch(_ words: [String], _ more: [String: String]) throws -> RunningProcess {
        let variables = ["DLOCK_STORE": store].merging(environment) { $1 }.merging(more) { $1 }
        // The test could pass without the condition that its library makes.
        if Self.staticPath != nil, variables["LD_PRELOAD"] != nil {
            try skipTest("needs LD_PRELOAD, which the static dlock ignores")
        }
        return try RunningProcess(words, environment: variables)
    }

    /// Starts a command that writes its token when it has the lock, and ends when it is sent a line.
    func request(_ name: String, _ options: [String] = []) throws -> RunningProcess {
        try start(["run"] + options + [name, "--", "sh", "-c", "echo $DLOCK_TOKEN; read line"])
    }

    /// As ``request(_:_:)``, and waits until the command has the lock.
    func hold(_ name: String, _ options: String...) async throws -> RunningProcess {
        let holder = try request(name, options)
        try await holder.waitForOutput("\n")
        return holder
    }

    /// Waits until so many hold, or wait for, a name.
    func waitUntil(_ name: String, holders: Int? = nil, waiters: Int? = nil) async throws {
        let wanted = "\(holders?.description ?? "any") holders and \(waiters?.description ?? "any") waiters of \(name)"
        try await TestSupport.waitUntil(wanted) {
            let status = try await status(name)
            let seen = (status.holders.count, status.waiters.count)
            if seen == (holders ?? seen.0, waiters ?? seen.1) { return true }
            // Each check starts a process, which competes with those that the test waits for.
            try await Task.sleep(for: .milliseconds(100))
            return false
        }
    }

    /// The output of `dlock status --json`.
    func status(_ name: String) async throws -> Status {
        let finished = try await run("status", "--json", name)
        try #require(finished.exitCode == 0, "\(finished.errors)")
        return try JSONDecoder().decode(Status.self, from: Data(finished.output.utf8))
    }

    struct Status: Decodable {
        struct Participant: Decodable {
            var pid: Int32?
            var label: String?
            var owner: String?
            var token: UInt64?
        }

        var held: Bool
        var holders: [Participant]
        var waiters: [Participant]
    }
}
