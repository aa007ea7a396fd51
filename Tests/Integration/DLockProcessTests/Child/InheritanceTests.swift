import Testing

@testable import ServerSupport

/// A command inherits from `dlock` exactly the descriptors that `dlock` itself was started with.
@Suite(.timeLimit(.minutes(10))) struct InheritanceTests {
    /// Lists the descriptors of a command, one line each: number and what it leads to.
    private static let list = """
        import os
        for number in sorted(map(int, os.listdir("/proc/self/fd"))):
            try: print(number, os.readlink(f"/proc/self/fd/{number}"))
            except OSError: pass
        """

    /// The descriptors that the command sees; the shell starts `dlock` with two descriptors beside the streams.
    private func descriptors(under prefix: String) async throws -> [Substring] {
        let script = "exec 7</etc/passwd 9>/dev/null; exec \(prefix) python3 -c '\(Self.list)' </dev/null 2>/dev/null"
        // Without standard output, which is another file each time.
        return try await runProgram(["sh", "-c", script]).output.split(separator: "\n").filter { !$0.hasPrefix("1 ") }
    }

    @Test(arguments: TestedStore.allCases)
    func `A command has no descriptor more than without dlock`(_ store: TestedStore) async throws {
        try await store.with { tool in
            let alone = try await descriptors(under: "env")
            let under = try await descriptors(under: "\(CommandLineTool.path) run --store \"\(tool.store)\" name --")
            #expect(alone.contains("7 /etc/passwd") && alone.contains("9 /dev/null"))
            #expect(under == alone)
        }
    }
}
