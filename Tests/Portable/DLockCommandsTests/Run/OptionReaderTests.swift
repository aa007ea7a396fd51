import ArgumentParser
import DistributedLocks
import Foundation
import Testing

@testable import DLockCommands
@testable import TestSupport

@Suite struct OptionReaderTests {
    private func command(_ arguments: String...) throws -> Invocation { try command(arguments) }

    private func command(_ arguments: [String]) throws -> Invocation {
        try Invocation.read(arguments.map { ByteString($0) })
    }

    private func words(_ arguments: String...) throws -> [String] {
        try Invocation.read(arguments.map { ByteString($0) }).commandBytes.map(\.text)
    }

    @Test func `The words after the name belong to the command`() throws {
        #expect(try words("x", "--", "ls", "--help") == ["ls", "--help"])
        #expect(try words("x", "ls", "-l") == ["ls", "-l"])
        #expect(try words("x", "ls", "--quiet") == ["ls", "--quiet"])
        #expect(try command("x", "ls", "--quiet").request.quiet == false)
        #expect(try words("--quiet", "x", "--", "--", "y") == ["--", "y"])
        #expect(try words("--", "-x", "--", "-y") == ["-y"])
        #expect(try words("-", "true") == ["true"])
    }

    @Test func `Options are written as for flock`() throws {
        let letters = try command("-qw10s", "-E", "0", "-s", "x", "true")
        #expect(letters.request.quiet && letters.request.shared && letters.request.conflictExitCode == 0)
        #expect(letters.request.wait == .seconds(10))
        #expect(try command("-nE3", "x", "true").request.noWait)
        #expect(try command("-x", "x", "true").request.exclusive)
        #expect(try command("-e", "x", "true").request.exclusive)
        #expect(try command("--wait=5s", "--permits", "3", "x", "true").request.permits == 3)
        #expect(try command("--store", "--", "x", "true").request.store == "--")
    }

    @Test(arguments: [
        ["-c", "ls -l", "x"], ["x", "-c", "ls -l"], ["x", "--command", "ls -l"], ["--command=ls -l", "x"],
    ])
    func `A line for the shell goes before or after the name`(_ arguments: [String]) throws {
        let words = try Invocation.read(arguments.map { ByteString($0) }).commandBytes.map(\.text)
        let shell = ProcessInfo.processInfo.environment["SHELL"] ?? ""
        #expect(words == [shell.isEmpty ? "/bin/sh" : shell, "-c", "ls -l"])
    }

    @Test(arguments: [("/bin/zsh", "/bin/zsh"), ("", "/bin/sh"), (nil, "/bin/sh")] as [(ByteString?, ByteString)])
    func `The shell is the one in SHELL`(_ variable: ByteString?, _ shell: ByteString) throws {
        #expect(try command("-c", "ls", "x").command(shell: variable) == [shell, "-c", "ls"])
    }

    @Test func `Arguments and names may have any bytes`() throws {
        let name = ByteString([0x61, 0xFF, 0xFE])
        let argument = ByteString([0x80, 0x2D, 0xC3])
        let command = try Invocation.read([name, "--", "printf", argument])
        #expect(command.name.bytes == name.bytes)
        #expect(command.commandBytes == ["printf", argument])
        let other = try Invocation.read([ByteString([0x61, 0xFF, 0xFD]), "true"])
        #expect(other.name != command.name)
        let line = try Invocation.read(["-c", argument, "x"])
        #expect(line.commandBytes.last == argument)
    }

    @Test(arguments: [("run", RunOption.ofRun), ("lead", RunOption.ofLead)])
    func `Help shows every option, as it is read`(_ command: String, _ options: [RunOption]) throws {
        let root = try CommandDescription(DLock._dumpHelp())
        let shown = try #require(root.subcommands?.first { $0.commandName == command }?.arguments)
        let spellings = shown.filter { $0.kind != "positional" }.flatMap(\.spellings)
            .filter { !$0.hasSuffix("(again and again)") }
        let read = options.flatMap { option in
            (option.letters.map { "-\($0)" } + ["--\(option.name)"]).map { $0 + (option.value == nil ? "" : " VALUE") }
        }
        #expect(spellings.sorted() == (read + ["--version", "-h", "--help"]).sorted())
    }

    @Test(arguments: RunOption.ofRun + [.restart])
    func `Every option has an effect`(_ option: RunOption) throws {
        let values = [
            "duration": "7m", "number": "7", "code": "7", "signal": "usr1", "policy": "always", "period": "day",
            "rule": "random",
            "lease": "lease1:\(String(repeating: "a", count: 32)):7:1000:x:deploy",
        ]
        let plain = try Invocation(request: Request(name: LockName("x")), words: ["true"])
        var changed = plain
        try option.take(option.value.map { values[$0] ?? "a" } ?? "", &changed)
        #expect("\(changed)" != "\(plain)")
    }

    @Test(arguments: [
        "--sequence=", "--sequence=-1", "--sequence=-0", "--sequence=$ID", "--sequence=1.5",
        "--sequence=18446744073709551616",
        "--sequence=1 -s", "--sequence=1 --permits=2", "--sequence=1 --one-of=0", "--sequence=1 --slot=a",
        "--newest-only",
        "--sequence=1 --rerun --reset-sequence", "--sequence=1 --superseded-exit-code=256",
    ])
    func `A sequence needs a number, and a plain lock`(_ line: String) throws {
        let words = (line + " x true").split(separator: " ").map { ByteString(String($0)) }
        #expect(throws: ValidationError.self) { try Invocation.read(words) }
        #expect(try command("--sequence", "010\r\n", "x", "true").request.sequence.number == 10)
    }

    /// A combining sign makes one character with the sign before it.
    @Test func `A value keeps its first sign`() throws {
        #expect(try command("--also=\u{301}a", "x", "true").request.also.map(\.bytes) == [Array("\u{301}a".utf8)])
        #expect(try command("-qc\u{301}ls", "x").commandBytes.last == "\u{301}ls")
    }

    @Test func `Of an option that is repeated the last value counts, but all names`() throws {
        let command = try command("-w", "1s", "--wait=2s", "--also", "a", "--also=b", "x", "true")
        #expect(command.request.wait == .seconds(2) && command.request.also.map(\.text) == ["a", "b"])
    }

    @Test func `A command has as many words as the system takes`() throws {
        let words = (0..<100_000).map { ByteString("\($0)") }
        #expect(try Invocation.read(["-q", "x", "--"] + words).commandBytes == words)
    }

    @Test(arguments: ["--help", "-h", "-qh", "--version", "--help-hidden", "--experimental-dump-help"])
    func `The parser of arguments writes the help`(_ word: String) {
        #expect(throws: ParserOption.self) { try Invocation.read(["--wait", "soon", ByteString(word)]) }
    }

    @Test(
        arguments: [
            (
                ["--wait", "soon", "x", "true"],
                "the value 'soon' is invalid for '--wait <duration>': a duration is written "
            ),
            (
                ["--permits", "two", "x", "true"],
                "the value 'two' is invalid for '--permits <number>': it must be a number"
            ),
            (["-E"], "missing value for '--conflict-exit-code <code>'"),
            (["--quiet=1", "x", "true"], "--quiet takes no value"),
            ([], "no lock was named: dlock run NAME -- COMMAND"),
            (["x"], "no command was given: dlock run x -- COMMAND"),
            (["--restart", "always", "x", "true"], "unknown option '--restart'"),
        ]
    )
    func `A mistake is explained`(_ arguments: [String], _ text: String) {
        let error = #expect(throws: ValidationError.self) { try command(arguments) }
        #expect(error?.message.hasPrefix(text) == true, "\(error?.message ?? "")")
    }

    @Test func `The label is the name of the command, unless another is given`() throws {
        #expect(try command("x", "/usr/bin/make", "all").holderLabel == "make")
        #expect(try command("--label", "nightly", "x", "make").holderLabel == "nightly")
        #expect(try command("--label", "", "x", "make").holderLabel == nil)
        #expect(try command("x", "dir/").holderLabel == "dir")
        #expect(try command("x", "/").holderLabel == nil)
        #expect(try command("x", String(repeating: "ü", count: 200)).holderLabel?.utf8.count == 256)
    }

    @Test(
        arguments: [
            ("-y", "'-y'"), ("-qy", "'-y'"), ("--frob", "'--frob'"), ("--frob=secret", "'--frob'"),
            ("--storre=secret", "'--storre'. Did you mean '--store'?"),
            ("--no-wiat", "'--no-wiat'. Did you mean '--no-wait'?"),
            ("-nowait", "'-o'. Did you mean '--no-wait'?"), ("-wait", "'-wait'. Did you mean '--wait'?"),
            ("-store", "'-store'. Did you mean '--store'?"),
            ("--restrat", "'--restrat'"),
        ]
    )
    func `An unknown option is named, with the one that may be meant, but not its value`(_ word: String, _ text: String)
    {
        let error = #expect(throws: ValidationError.self) { try command(word, "--", "true") }
        #expect(error?.message == "unknown option \(text)")
    }

    @Test(arguments: ["ls -l", "FOO=1", "ls|wc"])
    func `A line for the shell is no command`(_ line: String) {
        let advice = "for a shell command line, use: dlock run NAME -c 'LINE'"
        #expect(ChildLaunchError.notFound(command: line).description == "\(line): command not found; \(advice)")
        #expect(ChildLaunchError.notFound(command: "lss").description == "lss: command not found")
    }

    @Test func `A candidate has no limit for its wait`() {
        let error = #expect(throws: ValidationError.self) {
            try Invocation.read(["--wait", "5s", "x", "true"], .lead)
        }
        #expect(error?.message == "unknown option '--wait'")
    }

    @Test(arguments: [
        ("pg_dump mydb | gzip", "pg_dump"), ("  /usr/bin/make; ls", "make"), ("cd /srv && exec ./job.sh -v", "job.sh"),
        ("PASSWORD='a secret' psql", nil), ("cd 'a && secret' && ls", nil), ("set -e; cd ~\n./job", "job"),
        ("for a in b; do c; done", nil), ("exec -a b c", nil), ("$(cat secret)", nil), ("", nil),
    ])
    func `The label of a shell line is its first program, or else the shell`(_ line: String, _ label: String?) throws {
        for request in [try command("-c", line, "x"), try command("x", "-c", line)] {
            let shell = request.commandBytes[0].text.split(separator: "/").last.map(String.init)
            #expect(request.holderLabel == label ?? shell)
        }
    }
}
