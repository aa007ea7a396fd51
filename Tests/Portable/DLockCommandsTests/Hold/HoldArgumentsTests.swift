import ArgumentParser
import Testing

@testable import DLockCommands
@testable import TestSupport

@Suite struct HoldArgumentsTests {
    @Test(arguments: [
        "x", "--fd 9", "--fd -1 x", "--fd nine x", "--fd 9 x true", "--fd 9 -sx x", "--fd 9 --record x",
        "--fd 1 --print-env x",
    ])
    func `A wrong line is refused`(line: String) {
        let words = line.split(separator: " ").map { ByteString(String($0)) }
        #expect(throws: ValidationError.self) { try HoldArguments.read(words) }
    }

    @Test func `Help shows the options that are read`() throws {
        let root = try CommandDescription(DLock._dumpHelp())
        let shown = try #require(root.subcommands?.first { $0.commandName == "hold" }?.arguments)
        let names = shown.flatMap(\.spellings).filter { $0.hasPrefix("--") }.map { String($0.prefix { $0 != " " }) }
        let read = CommandOption.ofHold.map { "--\($0.name)" }
        #expect(Set(names) == Set(read + ["--version", "--help"]))
    }
}
