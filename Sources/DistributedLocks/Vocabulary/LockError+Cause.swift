extension LockError {
    /// What the system or a server has reported.
    @nonexhaustive
    public enum Cause: Hashable, Sendable {
        /// A system call has failed, for example with `ECONNREFUSED` or `ENOSPC`.
        case system(errno: Int32)
        /// A server has refused a request, with its own code: `OOM` on Redis, `-102` on ZooKeeper. `UNCONFIRMED`
        /// stands for a Redis `WAIT` that has counted too few replicas.
        case server(code: String)

        /// The primary has carried out a request, and too few replicas have confirmed it.
        package static let unconfirmed = Cause.server(code: "UNCONFIRMED")
    }

    /// The report behind an error that is `unreachable`, `denied` or `storeFailed`; the last one if several addresses
    /// were tried. `nil` if there is none, as for a server that is silent.
    ///
    /// The reason carries it, as `[errno 111]` or `[code OOM]`: so logs show it, too. A store of your own adds the
    /// ``Cause/description`` to its reasons.
    public var cause: Cause? {
        switch self {
        case .unreachable(_, let reason), .denied(_, let reason), .storeFailed(_, let reason):
            reason.split(separator: "[", omittingEmptySubsequences: false).dropFirst().reversed().lazy.compactMap(
                Cause.init(afterBracket:)
            ).first
        default: nil
        }
    }

    /// The same error with a cause, if it is one that can have a cause.
    package func caused(by cause: Cause) -> LockError {
        switch self {
        case .unreachable(let store, let reason): .unreachable(store: store, reason: "\(reason) \(cause)")
        case .denied(let store, let reason): .denied(store: store, reason: "\(reason) \(cause)")
        case .storeFailed(let store, let reason): .storeFailed(store: store, reason: "\(reason) \(cause)")
        default: self
        }
    }
}

extension LockError.Cause: CustomStringConvertible {
    /// `[errno 111]` or `[code OOM]`.
    public var description: String {
        switch self {
        case .system(let errno): "[errno \(errno)]"
        case .server(let code): "[code \(code)]"
        }
    }

    fileprivate init?(afterBracket text: Substring) {
        let words = text.firstIndex(of: "]").map { text[..<$0].split(separator: " ") } ?? []
        guard words.count == 2 else { return nil }
        switch (words[0], Int32(words[1])) {
        case ("errno", let errno?): self = .system(errno: errno)
        case ("code", _): self = .server(code: String(words[1]))
        default: return nil
        }
    }
}
