import ArgumentParser
import Testing

@testable import DLockCommands

/// Keeps the `--help` pages of all `dlock` subcommands readable: they fit the terminal, begin with an example, and
/// group their options under short headings.
@Suite struct HelpTests {
    private static let commands = DLock.configuration.subcommands.map { $0.configuration.commandName ?? "" }

    private static func help(_ command: String, columns: Int) throws -> [Substring] {
        let type = try #require(DLock.configuration.subcommands.first { $0.configuration.commandName == command })
        return DLock.helpMessage(for: type, columns: columns).split(separator: "\n", omittingEmptySubsequences: false)
    }

    @Test(arguments: commands, [60, 80])
    func `Help fits the terminal, and has at most 105 lines`(_ command: String, _ columns: Int) throws {
        let lines = try Self.help(command, columns: columns)
        #expect(lines.filter { $0.count > columns } == [])
        #expect(columns == 60 || lines.count <= 105, "\(lines.count) lines")
    }

    @Test(arguments: commands.filter { $0 != "list" })
    func `The help of each command begins with an example`(_ command: String) throws {
        let lines = try Self.help(command, columns: 80)
        #expect(lines[1] == "" && lines[2].hasPrefix("Example") && lines[3].hasPrefix("  "), "\(lines.prefix(5))")
    }

    @Test func `The parser's messages begin in lower case, like those of dlock`() {
        #expect(DLock.lowercased("dlock: Missing value for '--ttl'") == "dlock: missing value for '--ttl'")
        #expect(DLock.lowercased("dlock: URL of a store") == "dlock: URL of a store")
        #expect(DLock.lowercased("Usage: dlock") == "Usage: dlock")
    }

    @Test func `Explanations stand beside short terms and below long ones, and long URLs are broken before a bracket`()
    {
        #expect(
            TextWidth.entry("a=1", "One two three.", columns: 34) == [
                "  a=1                     One two", "                          three.",
            ]
        )
        #expect(
            TextWidth.entry("redis://[user[:password]@]host[:port]", "A server.", columns: 40)
                == ["  redis://[user[:password]@]host[:port]", "                          A server."]
        )
        #expect(
            TextWidth.wrap("x redis://[user[:pass]@]host[:port] y", to: 20) == [
                "x redis://", "[user[:pass]@]host", "[:port] y",
            ]
        )
    }

    /// The headings of a help page, each with its options.
    private static func sections(_ command: String) throws -> [(title: Substring, options: [Substring])] {
        var sections: [(title: Substring, options: [Substring])] = []
        for line in try help(command, columns: 80) {
            if line.hasSuffix(":"), line == line.uppercased() { sections.append((line, [])) }
            guard line.hasPrefix("  -"), let name = line.split(separator: " ").first(where: { $0.hasPrefix("--") })
            else { continue }
            sections[sections.count - 1].options.append(name)
        }
        return sections.filter { !$0.options.isEmpty }
    }

    @Test func `The help of run begins with the six common options`() throws {
        let first = try #require(try Self.sections("run").first)
        #expect(first.title == "COMMON OPTIONS:")
        #expect(first.options == ["--wait", "--no-wait", "--store", "--command", "--hold-at-most", "--quiet"])
    }

    @Test(arguments: commands)
    func `No heading in the help has more than nine options`(_ command: String) throws {
        for section in try Self.sections(command) { #expect(section.options.count <= 9, "\(section.title)") }
    }
}
