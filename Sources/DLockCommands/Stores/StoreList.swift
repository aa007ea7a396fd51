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

    /// Each option once, grouped by the kinds that have it; the most common ones first.
    private var options: [String] {
        let lists = kinds.map(\.options)
        var groups: [(kinds: [String], options: [StoreOption])] = []
        for option in lists.joined() {
            let names = zip(kinds, lists).filter { $1.contains(option) }.map(\.0.name)
            let index = groups.firstIndex { $0.kinds == names } ?? groups.count
            if index == groups.count { groups.append((names, [])) }
            if !groups[index].options.contains(option) { groups[index].options.append(option) }
        }
        return groups.sorted { $0.kinds.count > $1.kinds.count }.enumerated().flatMap { index, group in
            let example = index == 0 ? ", written ?timeout=5s&connect-wait=1m" : ""
            return section("Options of \(group.kinds.joined(separator: ", "))\(example):", group.options)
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
