import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks that the JavaScript and Python clients lock correctly inside hosts: the servers, frameworks and bundlers that
/// people use. The tests are Python `unittest` files in `Clients/HostTests`. This suite gives each file a store and the
/// built `dlock`, and fails if the file fails or runs no test.
@Suite(.timeLimit(.minutes(20))) struct ClientHostTests {
    static let folder = "\(PackageRoot.path)/Clients/HostTests"

    /// The files to run. Those whose names start with `soak_` need long installations, and run only with `--soak`.
    static func testFiles() throws -> [String] {
        let prefixes = sized(["test_"], soak: ["test_", "soak_"])
        let files = try FileManager.default.contentsOfDirectory(atPath: folder)
        return files.filter { file in prefixes.contains { file.hasPrefix($0) } }.sorted()
    }

    /// Each file runs on a folder. Only a server has leases that expire, so each kind of runtime also runs on Redis.
    static func cases() throws -> [(String, TestedStore)] {
        let files = try testFiles()
        let runtimes = ["test_deno.py", "test_green_threads.py", "test_gunicorn.py", "test_uwsgi.py"]
        let filesOnRedis = sized(runtimes, soak: files)
        return files.map { ($0, .folder) } + filesOnRedis.map { ($0, .redis) }
    }

    @Test(arguments: try ClientHostTests.cases())
    func `The clients lock inside real hosts`(_ file: String, _ store: TestedStore) async throws {
        try await run(file, on: store)
    }

    @Test func `The classic Deno program runs in a terminal on ZooKeeper too`() async throws {
        try await run("test_classic.py", on: .zookeeper)
    }

    /// Each file `page_NAME.py` runs the code blocks of one page of the manual.
    static func pageFiles() throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: folder).filter { $0.hasPrefix("page_") }.sorted()
    }

    @Test(arguments: try ClientHostTests.pageFiles())
    func `The examples of the manual run as they are printed`(_ file: String) async throws {
        try await run(file, on: .folder)
    }

    private func run(_ file: String, on store: TestedStore) async throws {
        try await store.withURL(.patient) { url in
            let variables = ["DLOCK=\(CommandLineTool.path)", "DLOCK_TEST_STORE=\(url)"]
            let unittest = ["python3", "-B", "-m", "unittest", "discover", "-v", "-s", Self.folder, "-p", file]
            let process = try PeerProcess(["env", "--default-signal"] + variables + unittest)
            try await process.waitForUnittestSummary()
            try await process.finished()
            #expect(!process.errors.contains("Ran 0 tests"))

            let skipped = process.errors.split(separator: "\n").first { $0.contains(" ... skipped ") }
            if let skipped { try skipTest(String(skipped)) }
        }
    }
}
