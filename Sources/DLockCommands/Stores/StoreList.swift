import DistributedLocks
import LockStores

/// The kinds of stores, with the forms and options of their URLs, as `dlock stores` prints them.
struct StoreList {
    let kinds: [StoreKind]
    /// The width of the text.
    let columns: Int

    /// The shortest URL of each kind of server.
    static let servers = StoreRegistry.standard.kinds.filter { $0.name != StoreKind.file.name && !$0.isWithinProcess }
        .map(\.example)
        .joined(separator: " or ")

    /// The whole text.
    var lines: [String] {
        let choice = """
            The store comes from --store, the variable DLOCK_STORE, or the file /etc/dlock/store, in this order. \
            The default is a folder of your user on this machine.
            """
        return TextWidth.wrap(choice, to: columns) + kinds.flatMap(forms) + options
    }

    private func forms(_ kind: StoreKind) -> [String] {
        ["", "\(kind.name):"]
            + kind.forms.flatMap { TextWidth.entry($0.url, sentence($0.meaning), columns: columns) }
    }

    /// First the options that several kinds have in common, then those of each.
    private var options: [String] {
        let servers = kinds.filter { !$0.options.isEmpty && $0.passwordVariable != nil }
        let common = (servers.first?.options ?? []).filter { option in
            servers.count > 1 && servers.allSatisfy { $0.options.contains(option) }
        }
        let all = servers.map(\.name).joined(separator: " and ")
        return section("Options in the URLs of \(all), written ?timeout=5s&connect-wait=1m:", common)
            + kinds.flatMap { kind in
                section(
                    "Options of \(kind.name):",
                    kind.options.filter { !common.contains($0) || kind.passwordVariable == nil }
                )
            }
    }

    private func section(_ title: String, _ options: [StoreOption]) -> [String] {
        guard !options.isEmpty else { return [] }
        return [""] + TextWidth.wrap(title, to: columns)
            + options.flatMap { option in
                let usual = option.usual.map { " (default: \($0))" } ?? ""
                return TextWidth.entry(
                    "\(option.name)=\(option.example)",
                    "\(sentence(option.meaning)) Takes \(option.takes)\(usual).",
                    columns: columns
                )
            }
    }

    /// A phrase without a full stop as a sentence.
    private func sentence(_ phrase: String) -> String {
        phrase.prefix(1).uppercased() + phrase.dropFirst() + "."
    }
}
