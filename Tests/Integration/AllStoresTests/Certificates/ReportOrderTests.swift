import DistributedLocks
import NIOSSL
import TestSupport
import Testing

@testable import NetworkSupport

/// Feeds `ChainVerification` with the reports that BoringSSL makes, and with others that a later version might make.
///
/// A report says that one certificate of the server's chain has passed or failed. The client's verification relies on
/// their order, from the top of the chain down, which NIOSSL does not promise. Any other order must refuse the server.
///
/// An anchor is a CA in the client's CA file (`trusting`; `nil` stands for the system's CAs). A server is pinned if
/// that file has its own certificate.
@Suite(.timeLimit(.minutes(20))) struct ReportOrderTests {
    /// One call of NIOSSL's verification callback.
    enum Report: Hashable, CustomStringConvertible {
        case pass(CertificateRecipe)
        case fail(CertificateRecipe)

        var description: String {
            switch self {
            case .pass(let recipe): "pass \(recipe.subject.name)"
            case .fail(let recipe): "fail \(recipe.subject.name)"
            }
        }
    }

    private static let root = CertificateRecipe.root
    private static let middle = CertificateRecipe.intermediate
    private static let lower = CertificateRecipe.authority(.init("lower")).issued(by: middle)
    private static let server = CertificateRecipe.server.issued(by: lower)
    private static let fromRoot: [Report] = [.pass(root), .pass(middle), .pass(lower), .pass(server)]
    /// BoringSSL reports an anchor that is no root as failed, and the client overrules that.
    private static let fromIntermediate: [Report] = [.fail(middle), .pass(lower), .pass(server)]
    /// From swift-nio-ssl 2.38.1 on, that anchor also passes.
    private static let withPassingAnchor: [Report] = [.fail(middle), .pass(middle), .pass(lower), .pass(server)]

    @Test func `Below a root of the CA file, missing, reordered or repeated reports refuse the server`() async throws {
        let accepted = try await Self.accepted(of: Self.sequences(of: Self.fromRoot), trusting: [Self.root])
        #expect(accepted == [Self.fromRoot])
    }

    @Test func `Below an intermediate anchor, missing, reordered or repeated reports refuse the server`() async throws {
        let accepted = try await Self.accepted(of: Self.sequences(of: Self.withPassingAnchor), trusting: [Self.middle])
        // An anchor that only passes is trusted as a root is.
        let asRoot = Array(Self.withPassingAnchor.dropFirst())
        #expect(Set(accepted) == [Self.fromIntermediate, Self.withPassingAnchor, asRoot])
    }

    @Test func `A root that has failed stays refused when it passes`() async throws {
        let reports = [.fail(Self.root)] + Self.fromRoot
        #expect(try await Self.refusals(of: [reports], trusting: [Self.root]) == [.untrusted])
    }

    @Test func `An intermediate anchor passes at most once`() async throws {
        let reports = Self.withPassingAnchor.prefix(2) + Self.withPassingAnchor.dropFirst()
        #expect(try await Self.refusals(of: [Array(reports)], trusting: [Self.middle]) == [.unexpectedReports])
    }

    /// The top of the chain cannot be checked: BoringSSL may skip it, and the system's CAs are not known. Every
    /// non-empty tail of the right sequence is therefore accepted.
    @Test func `With the system's CAs, the reports must descend to the server without a gap`() async throws {
        let accepted = try await Self.accepted(of: Self.sequences(of: Self.fromRoot), trusting: nil)
        #expect(Set(accepted) == Set(Self.fromRoot.indices.map { Array(Self.fromRoot[$0...]) }))
    }

    @Test func `A pinned server is refused unless the last report has led to its check`() async throws {
        let complete: [[Report]] = [Self.fromRoot, [.fail(Self.server), .fail(Self.server)]]
        let others: [[Report]] = [[], Self.fromRoot.dropLast(), Self.fromRoot.reversed()]
        #expect(try await Self.accepted(of: complete + others, trusting: [Self.root, Self.server]) == complete)
    }

    @Test(
        arguments: [
            [], fromRoot.reversed(), fromRoot.dropLast(), [.pass(server)], [.pass(root), .pass(server)],
            [.pass(root), .pass(lower), .pass(middle), .pass(server)],
        ] as [[Report]]
    )
    func `Unexpected reports are blamed on the TLS library, not on the certificate`(reports: [Report]) async throws {
        #expect(try await Self.refusals(of: [reports], trusting: [Self.root]) == [.unexpectedReports])
    }

    @Test func `An issuer's name in another case, spacing or order does not count as a gap in the reports`()
        async throws
    {
        let root = Self.root.changed { $0.subject.name = "Big CA/CN=two" }
        let server = Self.server.issued(by: root).changed { $0.issuer?.name = "two/CN=big  ca" }
        #expect(try await Self.refusals(of: [[.pass(root), .pass(server)]], for: server, trusting: [root]) == [nil])
    }

    /// All sequences that can be made of these reports, with repetitions, of lengths 0 to `reports.count`.
    private static func sequences(of reports: [Report]) -> [[Report]] {
        reports.reduce([[]]) { shorter, _ in [[]] + shorter.flatMap { start in reports.map { start + [$0] } } }
    }

    private static func accepted(
        of sequences: [[Report]],
        trusting trusted: [CertificateRecipe]?
    ) async throws -> [[Report]] {
        zip(sequences, try await refusals(of: sequences, trusting: trusted)).filter { $1 == nil }.map(\.0)
    }

    /// Plays each sequence to a fresh verification. An element of the result is `nil` if the server was accepted.
    private static func refusals(
        of sequences: [[Report]],
        for server: CertificateRecipe = server,
        trusting trusted: [CertificateRecipe]?
    ) async throws -> [CertificateRefusal?] {
        try await blocking {
            let workshop = try CertificateWorkshop()
            func certificate(_ recipe: CertificateRecipe) throws -> Certificate {
                try #require(workshop.originals(of: [recipe]).first.flatMap(Certificate.init))
            }
            let now = WallClock.system.now
            let anchors = try trusted.map { TrustAnchors(try workshop.originals(of: $0), at: now) }
            let start = ChainVerification(of: try certificate(server), for: .name("db.test"), anchors: anchors, at: now)
            return try sequences.map { reports -> CertificateRefusal? in
                var verification = start
                do {
                    for report in reports {
                        switch report {
                        case .pass(let recipe): try verification.pass(certificate(recipe))
                        case .fail(let recipe): try verification.fail(certificate(recipe))
                        }
                    }
                    try verification.checkCompletion()
                    return nil
                } catch let refusal as CertificateRefusal {
                    return refusal
                }
            }
        }
    }
}
