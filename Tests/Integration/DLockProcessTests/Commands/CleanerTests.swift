import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks that an idle file store keeps its lasting data when `systemd-tmpfiles --clean` removes old files. Otherwise
/// jobs would run twice, and older deployments could follow newer ones.
///
/// That data is in the file `tokens` and in notes: small files beside a lock, with its sequence number, history or last
/// job run. The cleaner spares files with the sticky bit. Earlier versions did not set it, which `chmod 600` imitates.
@Suite(
    .timeLimit(.minutes(10)),
    .enabled(if: FileManager.default.isExecutableFile(atPath: "/bin/systemd-tmpfiles"), "needs systemd-tmpfiles")
)
struct CleanerTests {
    private let scratch = TemporaryFolder()
    private var folder: String { scratch.file("store") }

    /// Runs the cleaner with an age limit of 0, so that every file is old. The file `rubbish` proves that it has
    /// worked.
    private func clean() async throws {
        scratch.create("store/rubbish")
        let rule = scratch.create("rule.conf", "e \(folder) - - - 0\n")
        let cleaned = try await CommandLineTool().shell("systemd-tmpfiles --clean \(rule)")
        try #require(!scratch.contains("store/rubbish"), "\(cleaned)")
    }

    /// Stores what must not be forgotten: a sequence number with its history, and a job that has run for the slot "v1".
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

    /// The sweep is the store's hourly pass over its folder. Without the file `swept`, the next run starts one.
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
