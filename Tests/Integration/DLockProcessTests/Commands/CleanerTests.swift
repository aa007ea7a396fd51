import Foundation
import Testing

@testable import ServerSupport

/// What an idle folder still knows after `systemd-tmpfiles --clean`.
@Suite(
    .timeLimit(.minutes(10)),
    .enabled(if: FileManager.default.isExecutableFile(atPath: "/bin/systemd-tmpfiles"), "needs systemd-tmpfiles")
)
struct CleanerTests {
    private let scratch = Scratch()
    private var folder: String { scratch.path("store") }

    /// Treats every file as old.
    private func clean() async throws {
        scratch.create("store/rubbish")
        let rule = scratch.create("rule.conf", "e \(folder) - - - 0\n")
        let cleaned = try await CommandLineTool().shell("systemd-tmpfiles --clean \(rule)")
        try #require(!scratch.contains("store/rubbish"), "\(cleaned)")
    }

    private func makePromises(_ tool: CommandLineTool) async throws {
        #expect(try await tool.run("run", "--sequence", "412", "--record", "deploy", "--", "true").exitCode == 0)
        #expect(try await tool.run("run", "--slot", "v1", "bill", "--", "true").exitCode == 0)
    }

    private func checkPromises(_ tool: CommandLineTool) async throws {
        #expect(scratch.contains("store/tokens"))
        #expect(try await tool.run("history", "--json", "deploy").output.contains("412"))
        let older = try await tool.run("run", "--sequence", "411", "deploy", "--", "echo", "ran")
        #expect(older.output == "" && older.errors.contains("superseded"), "\(older)")
        let again = try await tool.run("run", "--slot", "v1", "bill", "--", "echo", "ran")
        #expect(again.output == "" && again.errors.contains("has already run"), "\(again)")
    }

    @Test(arguments: geteuid() == 0 ? [false, true] : [false])
    func `Sequences, history, jobs, tokens and minimum holds survive systemd-tmpfiles`(isShared: Bool) async throws {
        let tool = CommandLineTool(store: isShared ? "file://\(folder)?group=41000" : folder)
        if isShared { try #require(try await tool.shell("install -d -g 41000 -m 2770 \(folder)").exitCode == 0) }
        try await makePromises(tool)
        #expect(try await tool.run("run", "--hold-at-least", "1h", "pause", "--", "true").exitCode == 0)
        try await clean()
        try await checkPromises(tool)
        #expect(try await tool.status("pause").held)
    }

    @Test func `The sweep protects the notes of earlier versions from systemd-tmpfiles`() async throws {
        let tool = CommandLineTool(store: folder)
        try await makePromises(tool)
        try #require(try await tool.shell("cd \(folder) && chmod 600 tokens locks/*.note && rm swept").exitCode == 0)
        #expect(try await tool.run("run", "other", "--", "true").exitCode == 0)
        try await clean()
        try await checkPromises(tool)
    }

    @Test func `Reading the notes of earlier versions protects them from systemd-tmpfiles`() async throws {
        let tool = CommandLineTool(store: folder)
        try await makePromises(tool)
        try #require(try await tool.shell("chmod 600 \(folder)/locks/*.note").exitCode == 0)
        try await checkPromises(tool)
        try await clean()
        try await checkPromises(tool)
    }
}
