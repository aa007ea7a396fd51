import Foundation
import SystemCLibrary
import Testing

@testable import ServerSupport

/// As much as the system takes, in any encoding.
@Suite(.timeLimit(.minutes(10))) struct LongCommandTests {
    private let tool = CommandLineTool()

    @Test(arguments: [16_000, 100_000])
    func `Many arguments`(_ count: Int) async throws {
        let finished = try await tool.shell("dlock run x -- sh -c 'echo $# $1; shift 9999; echo $1' sh $(seq \(count))")
        #expect(finished.output == "\(count) 1\n10000\n")
        #expect(finished.exitCode == 0)
    }

    /// Goal: 50 ms, in a release build; with quadratic time it was six seconds and more.
    @Test func `16,000 arguments take hardly longer than none`() async throws {
        let without = try await processorSeconds(of: "dlock run x -- true")
        let withMany = try await processorSeconds(of: "dlock run x -- true $(seq 16000)")
        #expect(withMany - without < 2)
    }

    /// The user and system time of a command, which do not include its wait for a core.
    private func processorSeconds(of command: String) async throws -> Double {
        let environment = ["TIMEFORMAT": "%U %S", "LC_ALL": "C"]
        let finished = try await tool.shell("bash -c 'time \(command)'", environment: environment)
        let times = finished.errors.split(whereSeparator: \.isWhitespace).compactMap { Double($0) }
        try #require(finished.exitCode == 0 && times.count == 2, "\(finished)")
        return times[0] + times[1]
    }

    @Test func `Ten thousand variables`() async throws {
        let script = "for n in $(seq 10000); do export V$n=value; done; dlock run x -- sh -c 'env | grep -c ^V[0-9]'"
        #expect(try await tool.shell(script).output == "10000\n")
    }

    @Test func `Arguments of any bytes`() async throws {
        let script =
            #"dlock run x -- printf '%s|' "$(printf '\377\376')" "$(printf 'a\200')" '' | od -An -tx1 | tr -d ' \n'"#
        #expect(try await tool.shell(script).output == "fffe7c61807c7c")
    }

    @Test func `A name of any bytes is passed on as it is`() async throws {
        let script = #"dlock run "$(printf 'n\377')" -- sh -c 'printf %s "$DLOCK_NAME"' | od -An -tx1 | tr -d ' \n'"#
        #expect(try await tool.shell(script).output == "6eff")
    }

    @Test(arguments: [SIGTERM, SIGINT])
    func `A signal ends it whatever it is doing`(_ signal: Int32) async throws {
        for delay in [0, 5, 10, 20, 50, 100] {
            let process = try tool.start(["run", "x", "--", "sleep", "900"] + (0..<20_000).map(String.init))
            try await Task.sleep(for: .milliseconds(delay))
            process.signal(signal)
            #expect(try await process.finished().exitCode != 0)
        }
    }

    @Test func `A release goes through all of its names`() async throws {
        let finished = try await tool.shell("dlock release --force $(seq 100)")
        #expect(finished.errors.split(separator: "\n").count { $0.contains("was not held") } == 100)
    }

    @Test func `Too many arguments of another command are refused at once`() async throws {
        // Parsing them would take minutes of processor time.
        let finished = try await tool.shell("ulimit -t 30; dlock status $(seq 100000)")
        #expect(finished.exitCode == 64)
        #expect(finished.errors.hasPrefix("dlock: "))
    }
}
