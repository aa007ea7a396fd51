import ArgumentParser
import Testing

@testable import DLockCommands

@Suite struct HelpTests {
    private static let commands = DLock.configuration.subcommands.map { $0.configuration.commandName ?? "" }

    private static func help(_ command: String, columns: Int) throws -> [Substring] {
        let type = try #require(DLock.configuration.subcommands.first { $0.configuration.commandName == command })
        return DLock.helpMessage(for: type, columns: columns).split(separator: "\n", omittingEmptySubsequences: false)
    }

    @Test(arguments: commands, [60, 80])
    func `Help fits the terminal, and is no longer than two screens`(_ command: String, _ columns: Int) throws {
        let lines = try Self.help(command, columns: columns)
        #expect(lines.filter { $0.count > columns } == [])
        #expect(columns == 60 || lines.count <= 90, "\(lines.count) lines")
    }

    @Test(arguments: commands.filter { $0 != "list" })
    func `Help begins with what people copy`(_ command: String) throws {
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
}
