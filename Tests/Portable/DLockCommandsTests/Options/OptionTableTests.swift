import ArgumentParser
import Foundation
import Testing

@testable import DLockCommands

/// Options that several `dlock` subcommands share are declared once, in the table `RunOption.ofRun`. The test compares
/// each command's help with that table, so a second declaration fails here as soon as it differs.
@Suite struct OptionTableTests {
    /// The parts of `--experimental-dump-help` that describe options.
    private struct Dump: Decodable {
        struct Command: Decodable {
            let commandName: String
            let subcommands: [Command]?
            let arguments: [Argument]?
        }

        struct Argument: Decodable {
            let kind: String
            let names: [Name]?
            let valueName: String?
            let abstract: String?
            let defaultValue: String?

            var spellings: Set<String> { Set((names ?? []).map(\.name)) }
            var value: String? { kind == "option" ? valueName : nil }
            /// The text as the help shows it.
            var help: String { (abstract ?? "") + (defaultValue.map { " (default: \($0))" } ?? "") }
        }

        struct Name: Decodable {
            let name: String
        }

        let command: Command
    }

    /// `ownHelp` lists the options that have another effect than in `dlock run`, and therefore another text.
    @Test(
        arguments: [
            ("run", []), ("lead", []), ("wait", []), ("hold", ["kill-after"]),
            ("acquire", ["ttl", "one-of", "rerun", "superseded-exit-code", "label"]),
        ] as [(String, Set<String>)]
    )
    func `An option of run has the names, value name and help of its table entry in every command that locks`(
        command: String,
        ownHelp: Set<String>
    ) throws {
        let dump = try JSONDecoder().decode(Dump.self, from: Data(DLock._dumpHelp().utf8))
        let shown = try #require(dump.command.subcommands?.first { $0.commandName == command }?.arguments)
        var withOtherHelp: Set<String> = []
        var comparedCount = 0
        for option in RunOption.ofRun {
            guard let argument = shown.first(where: { $0.spellings.contains(option.name) }) else { continue }
            let spellings = [option.name] + option.letters.map { String($0) }
            #expect(argument.spellings == Set(spellings))
            #expect(argument.value == option.value, "--\(option.name)")
            if argument.help != option.help { withOtherHelp.insert(option.name) }
            comparedCount += 1
        }
        #expect(comparedCount > 0)
        #expect(withOtherHelp == ownHelp)
    }
}
