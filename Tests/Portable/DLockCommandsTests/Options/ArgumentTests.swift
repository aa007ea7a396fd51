import ArgumentParser
import DistributedLocks
import Foundation
import Testing

@testable import DLockCommands

@Suite struct ArgumentTests {
    @Test(arguments: [
        ("500ms", Duration.milliseconds(500)), ("30s", .seconds(30)), ("30", .seconds(30)),
        ("1.5s", .milliseconds(1_500)),
        ("5m", .seconds(300)), ("2h", .seconds(7_200)), ("1d", .seconds(86_400)), ("0", .zero),
    ])
    func `Durations are read in all their forms`(_ text: String, _ expected: Duration) throws {
        #expect(try DurationArgument.read(text) == expected)
    }

    @Test(arguments: ["", "s", "-1s", "1x", "1e99s", "nan", "inf", "99999d", "1.2.3s", "٣s", "1h30"])
    func `Texts that are no durations are refused`(_ text: String) {
        #expect(throws: ValidationError.self) { try DurationArgument.read(text) }
    }

    @Test func `The error for a duration that is too long names the longest one`() {
        for read in [{ _ = try DurationArgument.read($0) }, { _ = try DurationArgument.readLimit($0) }]
            as [(String) throws -> Void]
        {
            let error = #expect(throws: ValidationError.self) { try read("36500d") }
            #expect(error?.message.contains("longer than ten years") == true)
        }
    }

    @Test(arguments: [
        (["rnu", "x"], "there is no command 'rnu'. Did you mean 'run'?"),
        (["Status"], "there is no command 'Status'. Did you mean 'status'?"),
        (["help", "statsu"], "there is no command 'statsu'. Did you mean 'status'?"),
        (["backup"], "there is no command 'backup'; the commands are run, lead, "),
        (["--store=redis://:secret@db1", "run", "x"], "options go after the command: dlock run --store ..."),
        (["--store", "/x", "status", "x"], "options go after the command: dlock status --store ..."),
        (["-n", "backup", "--", "git", "status"], "'-n' needs a command before it. To hold a lock, use: dlock run"),
        (["-w", "5", "backup", "make", "check"], "'-w' needs a command before it."),
        (["--hlep"], "unknown option '--hlep'. Did you mean '--help'?"),
        (["-version"], "unknown option '-version'. Did you mean '--version'?"),
        (["-n", "run", "x"], "options go after the command: dlock run -n ..."),
    ])
    func `A command line without its command is answered with the one that may be meant`(
        _ line: [String],
        _ text: String
    ) {
        let error = #expect(throws: ValidationError.self) { try DLock.checkCommand(line) }
        #expect(error?.message.hasPrefix(text) == true, "\(error?.message ?? "")")
    }

    @Test func `Commands, help and options are no misspelt commands`() throws {
        for word in ["run", "lead", "wait", "acquire", "release", "bench", "help", "--help", "-h", "--version"] {
            for line in [[word], [word, "run"]] { try DLock.checkCommand(line) }
        }
    }

    @Test(arguments: [
        ["run"], ["run", "x"], ["run", "x", "--"], ["run", "--no-wait", "--wait", "1s", "x", "true"],
        ["run", "--shared", "--permits", "2", "x", "true"], ["run", "--permits", "0", "x", "true"],
        ["run", "-x", "--shared", "x", "true"], ["run", "-e", "--permits", "2", "x", "true"],
        ["run", "-y", "x", "true"],
        ["run", "-c", "ls", "x", "true"], ["run", "x", "-c", "ls", "-l"], ["run", "x", "-c"], ["run", "-c"],
        ["run", "x", "--quiet", "true"], ["run", "--quiet=1", "x", "true"],
        ["release", "--force", "--token", "1", "--owner", String(repeating: "0", count: 32), "x"],
        ["release", "--force", "--owner", "me", "x"], ["release", "--force", "--token", "-1", "x"],
        ["wait"], ["wait", "-n", "-w", "1s", "x"], ["wait", "-E", "256", "x"], ["watch", ""],
        ["bench", "--scenario", "cycle", "--clients", "50"],
        ["bench", "--scenario", "handoff", "--clients", "1"],
        ["run", "--conflict-exit-code", "256", "x", "true"], ["run", "--wait", "soon", "x", "true"],
        ["run", "", "true"], ["run", String(repeating: "n", count: 1_025), "true"],
        ["run", "--label", String(repeating: "l", count: Holder.maximumLabelLength + 1), "x", "true"],
        ["release", "--tokn", "1", "x"], ["status"],
        ["bench", "--scenario", "none"], ["bench", "--clients", "0"], ["bench", "--duration", "0"],
        ["watch", "--interval", "1ms"], ["nonsense"],
    ])
    func `Contradictions are refused`(_ arguments: [String]) {
        #expect(throws: (any Error).self) {
            if arguments.first == "run" {
                _ = try Invocation.read(arguments.dropFirst().map { ByteString($0) })
            } else {
                _ = try DLock.parseAsRoot(arguments)
            }
        }
    }
}
