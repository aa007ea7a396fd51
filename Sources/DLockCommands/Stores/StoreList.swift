import DistributedLocks
import LockStores

/// The kinds of stores, with the forms and options of their URLs, as `dlock stores` prints them.
struct StoreList {
    let kinds: [StoreKind]
    /// The width of the text.
    let columns: Int

    /// The forms of all URLs, without their options.
    func overview(disabled: [StoreTrait]) -> [String] {
        let choice = """
            The store comes from --store, the variable DLOCK_STORE, or the file /etc/dlock/store, in this order. \
            If none is named, plain locks and queries use 'local'. Jobs, leaders, sequences and pools need a named store.
            """
        var lines = TextWidth.wrap(choice, to: columns)
        for kind in kinds { lines += [""] + forms(of: kind) }
        for store in disabled {
            lines += ["", "\(store.storeName):", "  Not in this build. To add it:"]
            lines.append("  " + DisabledStoreError(store: store).buildCommand)
        }
        guard let example = kinds.first(where: { !$0.options.isEmpty })?.schemes.first else { return lines }
        let more = "For the options of a store's URLs, name the store: dlock stores \(example)"
        return lines + [""] + TextWidth.wrap(more, to: columns)
    }

    /// The forms and options of one store's URLs.
    func page(of kind: StoreKind) -> [String] {
        var lines = forms(of: kind)
        if let variable = kind.passwordVariable {
            let advice = "Do not write a password into the URL. Set \(variable), or use password-file."
            lines += [""] + TextWidth.wrap(advice, to: columns)
        }
        let options = kind.options
        guard !options.isEmpty else { return lines }
        lines += [""] + TextWidth.wrap("Options, written ?name=value&name=value:", to: columns)
        return lines + options.flatMap(entry)
    }

    private func forms(of kind: StoreKind) -> [String] {
        ["\(kind.name):"] + kind.forms.flatMap { TextWidth.entry($0.url, sentence($0.meaning), columns: columns) }
    }

    private func entry(_ option: StoreOption) -> [String] {
        let usual = option.usual.map { " (default: \($0))" } ?? ""
        return TextWidth.entry(
            "\(option.name)=\(option.example)",
            "\(sentence(option.meaning)) Takes \(option.takes)\(usual).",
            columns: columns
        )
    }

    /// A phrase without a full stop as a sentence.
    private func sentence(_ phrase: String) -> String {
        phrase.prefix(1).uppercased() + phrase.dropFirst() + "."
    }
}
