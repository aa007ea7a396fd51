/// A slot in which work runs once.
public enum OnceSlot: Hashable, Sendable {
    /// The period that begins at this time.
    case period(UnixTime)
    /// A slot that the caller has named.
    case named(String)

    /// Whether a run in this slot leaves nothing to do in `present`.
    ///
    /// A later period counts, too: the clock of the store has been set back, and the present period had its run before
    /// that.
    func covers(_ present: OnceSlot) -> Bool {
        switch (self, present) {
        case (.period(let start), .period(let presentStart)): start >= presentStart
        case (.named(let name), .named(let presentName)): name.utf8.elementsEqual(presentName.utf8)
        default: false
        }
    }
}

extension OnceSlot: CustomStringConvertible {
    /// For example `2026-11-27T00:00:00.000Z`, or the name.
    public var description: String {
        switch self {
        case .period(let start): start.description
        case .named(let name): name
        }
    }
}
