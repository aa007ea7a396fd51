import DistributedLocks
import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// The tests and the examples that are written in JavaScript and Python.
@Suite(.timeLimit(.minutes(20))) struct ClientProgramTests {
    @Test func `The Python client passes its own tests`() async throws {
        let arguments = ["-m", "unittest", "discover", "-v", "-s", "Clients/Python/tests", "-t", "Clients/Python"]
        let process = try start(.python, arguments)
        try await process.waitForUnittestSummary()
        try await process.finished()
        #expect(!process.errors.contains("Ran 0 tests"))
        #expect(process.errors.contains("\nOK"), "\(process.errors)")
    }

    @Test(arguments: [LanguageClient.node, .deno])
    func `The JavaScript client passes its own tests`(_ client: LanguageClient) async throws {
        let folder = "\(PackageRoot.path)/Clients/JavaScript/test"
        let files = try FileManager.default.contentsOfDirectory(atPath: folder).filter { $0.hasSuffix(".test.js") }
        try #require(!files.isEmpty)
        let options = client == .node ? ["--test"] : ["test", "--allow-all", "--no-check"]
        for file in files.sorted() { try await run(client, options + ["\(folder)/\(file)"]) }
    }

    @Test(arguments: [TestedStore.redis, .zookeeper])
    func `The classic Deno program waits for its lock, and releases it`(_ store: TestedStore) async throws {
        try await ClientScene.with(store) { scene in
            let holder = try await scene.service.lock("my-lock").acquire(timeout: waitTimeout)
            let rights = ["--allow-run=dlock"]
            let process = try start(.deno, ["run"] + rights + ["Examples/deno/classic.js", scene.url])
            try await scene.waitForWaiters(1, of: "my-lock")
            #expect(process.output.isEmpty)
            #expect(await holder.release() == .released)

            try await process.finished()
            let token = try await process.line("Acquired my-lock with token")
            #expect(try #require(UInt64(token)) > holder.fencingToken.rawValue)
            #expect(process.lines.dropFirst() == ["Doing something", "Released the lock"])
        }
    }

    @Test(arguments: [TestedStore.folder, .redis])
    func `Two Python workers lose no deposit, and a stale write is refused`(_ store: TestedStore) async throws {
        let folder = TemporaryFolder()
        try await store.withURL(.patient) { url in
            let arguments = ["Examples/python/worker.py", url, folder.file("accounts")]
            let workers = try [start(.python, arguments), start(.python, arguments)]
            for worker in workers {
                try await worker.finished()
                try await worker.line("refused a write")
            }
            #expect(workers.contains { $0.output.contains("wrote the balance 60 ") })
        }
    }

    /// Starts a runtime at the root of the package, with the built `dlock` in `PATH` and in `DLOCK`.
    private func start(_ client: LanguageClient, _ arguments: [String]) throws -> PeerProcess {
        let programs = URL(fileURLWithPath: CommandLineTool.path).deletingLastPathComponent().path
        let usual = ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin"
        let variables = ["PATH=\(programs):\(usual)", "DLOCK=\(CommandLineTool.path)"]
        // With LD_LIBRARY_PATH, Deno refuses to run a program that is allowed by name.
        let options = ["--chdir=\(PackageRoot.path)", "--default-signal", "--unset=LD_LIBRARY_PATH"]
        return try PeerProcess(["env"] + options + variables + client.runtime + arguments)
    }

    @discardableResult
    private func run(_ client: LanguageClient, _ arguments: [String]) async throws -> PeerProcess {
        let process = try start(client, arguments)
        try await process.finished()
        return process
    }
}
