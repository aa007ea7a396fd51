import Foundation

/// What the parser of arguments says of a command (`--experimental-dump-help`).
struct CommandDescription: Decodable {
    struct Tool: Decodable {
        let command: CommandDescription
    }

    struct Argument: Decodable {
        struct Name: Decodable {
            let kind: String
            let name: String
        }

        let kind: String
        let isOptional: Bool
        let isRepeating: Bool
        let names: [Name]?

        /// All spellings, with a value if one follows.
        var spellings: [String] {
            let value = kind == "option" ? " VALUE" : ""
            let names = (names ?? []).map { ($0.kind == "long" ? "--" : "-") + $0.name + value }
            let all = kind == "positional" ? ["ARGUMENT"] : names
            return all + (isRepeating ? all.map { "\($0) (again and again)" } : [])
        }
    }

    let commandName: String
    let subcommands: [CommandDescription]?
    let arguments: [Argument]?

    init(_ dump: String) throws {
        self = try JSONDecoder().decode(Tool.self, from: Data(dump.utf8)).command
    }

    /// Everything that can be written, a line for each spelling.
    var offered: Set<String> {
        lines { [""] + ($0.arguments ?? []).flatMap { $0.spellings.map { " \($0)" } } }
    }

    /// Everything that must be written.
    var needed: Set<String> {
        lines { ($0.arguments ?? []).filter { !$0.isOptional }.compactMap(\.spellings.first).map { " \($0)" } }
    }

    private func lines(_ own: (CommandDescription) -> [String]) -> Set<String> {
        let below = (subcommands ?? []).flatMap { $0.lines(own) }
        return Set((own(self) + below.map { " \($0)" }).map { commandName + $0 })
    }
}
