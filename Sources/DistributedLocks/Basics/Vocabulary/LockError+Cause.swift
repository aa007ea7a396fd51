extension LockError {
    /// What the system or a server has reported.
    @nonexhaustive
    public enum Cause: Hashable, Sendable {
        /// A system call has failed, for example with `ECONNREFUSED` or `ENOSPC`.
        case system(errno: Int32)
        /// A server has refused a request, with its own code: `OOM` on Redis, `-102` on ZooKeeper. `UNCONFIRMED`
        /// stands for a write that the replicas or the disk have not confirmed, `PAUSED` for a server that may have lost
        /// locks and grants none yet, and `EVICTING` for one that keeps losing them.
        case server(code: String)

        /// The primary has carried out a request, and its replicas or its disk have not confirmed it.
        package static let unconfirmed = Cause.server(code: "UNCONFIRMED")
        /// A pause has refused the request, and will end.
        package static let paused = Cause.server(code: "PAUSED")
        /// The same, but the pause keeps beginning again.
        package static let evicting = Cause.server(code: "EVICTING")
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
    package func caused(by cause: Cause) -> LockError { appending(" \(cause)") }

    /// The same error with a further clause, if it is one that has a reason.
    func adding(_ clause: String) -> LockError { appending("; \(clause)") }

    private func appending(_ text: String) -> LockError {
        switch self {
        case .unreachable(let store, let reason): .unreachable(store: store, reason: reason + text)
        case .denied(let store, let reason): .denied(store: store, reason: reason + text)
        case .storeFailed(let store, let reason): .storeFailed(store: store, reason: reason + text)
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
