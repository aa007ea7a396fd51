package import DistributedLocks
package import Testing

extension StoreKind {
    /// The findings about the store at a URL.
    package func diagnose(_ url: String, ttl: Duration = .seconds(30)) async throws -> [Finding] {
        var checkup = Checkup()
        checkup.ttl = ttl
        return try await read(url) { _ in nil }.diagnose(checkup)
    }
}

extension [Finding] {
    /// All findings that are not `ok`, each as `warning persistence`.
    package var problems: [String] { filter { $0.verdict != .ok }.map { "\($0.verdict) \($0.check.name)" } }

    /// Whether a check has a verdict, with these words in what it has found.
    package func has(_ verdict: Finding.Verdict, _ check: String, saying words: String = "") -> Bool {
        contains { $0.verdict == verdict && $0.check.name == check && (words.isEmpty || $0.found.contains(words)) }
    }

    /// Records an issue unless ``has(_:_:saying:)``.
    package func expect(
        _ verdict: Finding.Verdict,
        _ check: String,
        saying words: String = "",
        sourceLocation: SourceLocation = #_sourceLocation
    ) {
        guard !has(verdict, check, saying: words) else { return }
        Issue.record("no \(verdict) \(check) that says \"\(words)\":\n\(text)", sourceLocation: sourceLocation)
    }

    /// The remedies of a check, in one text.
    package func remedy(_ check: String) -> String {
        filter { $0.check.name == check }.compactMap(\.remedy).joined(separator: " ")
    }

    /// One line for each finding.
    package var text: String { map { "\($0.verdict) \($0.check.name) \($0.server ?? ""): \($0.found)\n" }.joined() }
}
