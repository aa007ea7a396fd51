import Foundation
import SystemCLibrary
import TestSupport
import Testing

@testable import ServerSupport

/// The addresses of servers, and what happens if no server is there.
@Suite(.timeLimit(.minutes(10))) struct ConnectingTests {
    /// Every command that needs the store.
    static let commands = [
        ["run", "x", "--", "echo", "ran"], ["status", "x"], ["list"], ["release", "--force", "x"], ["watch", "x"],
    ]

    private let tool = CommandLineTool()
    /// No server listens there.
    private let address: String

    init() throws {
        address = "127.0.0.1:\(try Descriptors.freePort())"
    }

    /// The URL of a store at that address.
    private func url(of store: TestedStore, connectWait: Duration? = nil) async throws -> String {
        var url = ""
        try await store.with(ClientOptions(hosts: address, connectWait: connectWait)) { url = $0.store }
        return url
    }

    /// Starts a run whose own timeouts outlast every wait of a test.
    private func launch(_ store: TestedStore, _ options: String...) async throws -> RunningProcess {
        let client = ClientOptions(hosts: address, requestTimeout: longLease, connectWait: longLease)
        var url = ""
        try await store.with(client) { url = $0.store }
        return try tool.start(["run", "--store", url] + options + ["x", "--", "echo", "ran"])
    }

    @Test(arguments: TestedStore.servers)
    func `Without waitLimit a server that is not there is known at once`(_ store: TestedStore) async throws {
        let process = try await launch(store, "--no-wait")
        let finished = try await process.finished()
        #expect(finished.exitCode == 69 && finished.errors.contains("Connection refused"), "\(finished.errors)")
    }

    @Test(arguments: TestedStore.servers)
    func `With waitLimit the error comes when that is at its end`(_ store: TestedStore) async throws {
        let url = try await url(of: store)
        let start = ContinuousClock.now
        let finished = try await tool.run("run", "--store", url, "--wait", "1s", "x", "--", "echo", "ran")
        #expect(finished.exitCode == 69 && finished.errors.contains("Connection refused"), "\(finished.errors)")
        #expect(ContinuousClock.now - start >= .seconds(1))
    }

    @Test(arguments: TestedStore.servers)
    func `Without a limit the command says what it waits for, and a signal ends that at once`(_ store: TestedStore)
        async throws
    {
        let process = try await launch(store)
        try await process.waitForErrors("waiting for the store: \(store)://")
        process.signal(SIGTERM)
        let finished = try await process.finished()
        #expect(finished.exitCode == 128 + SIGTERM && finished.output == "")
    }

    @Test(arguments: TestedStore.servers, commands)
    func `The exit code is 69 if no server listens at the address`(_ store: TestedStore, _ line: [String]) async throws
    {
        let url = try await url(of: store, connectWait: .seconds(1))
        let finished = try await tool.run([line[0], "--store", url] + line.dropFirst())
        #expect(finished.exitCode == 69 && finished.output == "", "\(finished)")
        // The URL of Kubernetes has no address.
        let label = url.prefix { $0 != "?" }.replacing("admin@", with: "")
        #expect(finished.errors.contains(label) && finished.errors.contains(address), "\(finished)")
    }

    @Test(arguments: [(TestedStore.redis, "", "connect-timeout=200ms"), (.zookeeper, "u", "session-timeout=1s")])
    func `No message has the password, whatever its source`(
        _ store: TestedStore,
        _ user: String,
        _ option: String
    ) async throws {
        let server = "\(address)?timeout=200ms&\(option)"
        let (url, variable) = ("\(store)://\(user):sesame@\(server)", "DLOCK_\(store.rawValue.uppercased())_PASSWORD")
        let bare = "\(store)://\(user.isEmpty ? "" : "\(user)@")\(server)"
        for (line, environment) in [
            (["run", "--no-wait", "--store", url, "x", "--", "true"], [:]),
            (["list", "--store", url], [:]),
            (["run", "--no-wait", "x", "--", "true"], ["DLOCK_STORE": url]),
            (["list", "--store", bare], [variable: "sesame"]),
        ] as [([String], [String: String])] {
            let finished = try await tool.run(line, environment: environment)
            #expect(finished.exitCode == 69 && finished.errors.contains("\(store)://\(address)"), "\(finished)")
            #expect(!finished.errors.contains("sesame") && !finished.output.contains("sesame"))
        }
    }

    @Test(arguments: TestedStore.servers)
    func `The exit code is 64 for a malformed URL, whatever its source`(_ store: TestedStore) async throws {
        let wrong = try await tool.run("run", "--store", "\(store)://u:sesame@127.0.0.1:x", "x", "--", "true")
        #expect(wrong.exitCode == 64 && !wrong.errors.contains("sesame"), "\(wrong)")
        let inherited = try await tool.run("list", environment: ["DLOCK_STORE": "\(store)://u:ses/ame@\(address)"])
        #expect(inherited.exitCode == 64 && inherited.errors.contains("(from DLOCK_STORE)"), "\(inherited)")
        #expect(!inherited.errors.contains("ame@"))
    }

    @Test(arguments: ["redis//HOST", "redis:/HOST", "reddis://HOST", "valkey:"])
    func `A misspelt URL of Redis is never taken for a folder`(_ url: String) async throws {
        let meant = try await tool.run("list", environment: ["DLOCK_STORE": url.replacing("HOST", with: address)])
        #expect(meant.exitCode == 64)
        #expect(meant.errors.contains("redis://host") && meant.errors.contains("(from DLOCK_STORE)"))
    }

    @Test(arguments: [
        "zookeeper://", "zookeeper:HOST", "zookeeper://127.0.0.1:99999", "zookeeper://HOST?recipe=other",
        "zookeeper://HOST?session-timeout=1ms", "zookeeper://HOST/zookeeper/x", "zookeeper://user@HOST",
        "zookeeper://HOST?acl=creator", "zookeepers://HOST?ca=/nonexistent/file",
    ])
    func `The exit code is 64 for a URL of ZooKeeper that makes no sense`(_ url: String) async throws {
        let finished = try await tool.run("run", "--store", url.replacing("HOST", with: address), "x", "echo", "ran")
        #expect(finished.exitCode == 64 && finished.output == "" && !finished.errors.isEmpty, "\(finished)")
    }
}
