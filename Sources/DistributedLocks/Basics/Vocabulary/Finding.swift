/// The result of one check of a store; see ``NamedStore/diagnose(_:)``.
public struct Finding: Hashable, Sendable {
    /// One question about a store.
    public struct Check: Hashable, Sendable {
        /// A stable identifier: `persistence`.
        public let name: String
        /// Why the answer matters, in sentences.
        public let why: String

        /// Describes a check.
        public init(_ name: String, why: String) {
            self.name = name
            self.why = why
        }
    }

    /// The verdict of a check.
    public enum Verdict: String, Sendable {
        /// The check has passed.
        case ok
        /// The store does not show it to this client.
        case unseen
        /// Locks work, but are at risk under faults or load.
        case warning
        /// Locks do not work, or do not exclude.
        case unfit
    }

    /// The question.
    public let check: Check
    /// The verdict.
    public let verdict: Verdict
    /// The answer, without a full stop. Parts of it may come from a server.
    public let found: String
    /// What to do, in sentences; `nil` if all is well.
    public let remedy: String?
    /// The server that the answer is about, if the store has several.
    public var server: String?
}

extension Finding.Check {
    /// The finding that the check has passed.
    public func ok(_ found: String) -> Finding { Finding(check: self, verdict: .ok, found: found, remedy: nil) }

    /// The finding that the store does not show the answer.
    public func unseen(_ found: String, remedy: String) -> Finding {
        Finding(check: self, verdict: .unseen, found: found, remedy: remedy)
    }

    /// The finding that locks work, but are at risk.
    public func warning(_ found: String, remedy: String) -> Finding {
        Finding(check: self, verdict: .warning, found: found, remedy: remedy)
    }

    /// The finding that locks do not work, or do not exclude.
    public func unfit(_ found: String, remedy: String) -> Finding {
        Finding(check: self, verdict: .unfit, found: found, remedy: remedy)
    }
}

extension [Finding] {
    /// Whether no finding is `unfit`. Warnings do not count.
    package var isFit: Bool { !contains { $0.verdict == .unfit } }

    /// The same findings, about one of several servers; as they are without one.
    package func about(_ server: String?) -> [Finding] {
        map { finding in
            var finding = finding
            finding.server = finding.server ?? server
            return finding
        }
    }
}
