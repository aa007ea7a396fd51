import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Compares the verdicts of `TLSClient`, which all stores share, with those of `openssl verify`.
///
/// The client adds rules of its own to BoringSSL's verification, and OpenSSL is the reference for them. A `ChainCase`
/// is a CA file with the chain that a server sends. The verdicts may differ only where the case and the manual say so.
@Suite(.timeLimit(.minutes(20))) struct ChainTests {
    @Test func `Certificate chains are judged as by OpenSSL, and a refusal names its cause`() async throws {
        let failures = try await blocking {
            let workshop = try CertificateWorkshop()
            return try ChainCase.all.compactMap { try $0.failure(in: workshop) }
        }
        #expect(failures == [])
    }

    @Test func `The TLS manual lists each verdict that differs from OpenSSL on purpose`() throws {
        let page = URL(filePath: #filePath).appending(path: "../../../../../docs/internals/certificates.md")
            .standardized
        let text = try String(contentsOf: page, encoding: .utf8)
        #expect(ChainCase.Difference.allCases.filter { !text.contains($0.rawValue) } == [])
    }

    @Test func `SSL_CERT_FILE and SSL_CERT_DIR add CAs, unless a CA file is named`() async throws {
        let refusals = try await blocking { try Self.refusalsWithVariables() }
        #expect(Set(refusals.keys) == ["unset", "missing", "overruled", "no CA"])
        #expect(refusals["missing"]?.contains("no trusted CA") == true)
        #expect(refusals["no CA"]?.contains("may not issue") == true)
    }

    /// Connects to one good server under several environments. Returns the errors by the environment's name; those in
    /// which the server is accepted are absent. In "overruled", a CA file without the root overrides a variable with
    /// it.
    private static func refusalsWithVariables() throws -> [String: String] {
        let workshop = try CertificateWorkshop()
        let folder = workshop.folder.file("hashed")
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        let file = try workshop.file("hashed/root.pem", of: [.root])
        try ChildProgram.run(["openssl", "rehash", folder])
        let missing = workshop.folder.file("missing")
        let noCA = try workshop.file("no-ca", of: [.root.with("basicConstraints", "CA:FALSE")])
        let marked = workshop.folder.file("marked")
        try (Data("\u{FEFF}".utf8) + Data(contentsOf: URL(filePath: file))).write(to: URL(filePath: marked))
        let environments = [
            "unset": [:],
            "file": ["SSL_CERT_FILE": file],
            "byte order mark": ["SSL_CERT_FILE": marked],
            "folders": ["SSL_CERT_DIR": "\(missing):\(folder)", "SSL_CERT_FILE": try workshop.file("empty", of: [])],
            "missing": ["SSL_CERT_DIR": missing, "SSL_CERT_FILE": missing],
            "renewed": ["SSL_CERT_FILE": try workshop.file("renewed", of: [.root.valid(in: 2020...2021), .root])],
            "no CA": ["SSL_CERT_FILE": noCA],
        ]
        let sent = [CertificateRecipe.server.issued(by: .root)]
        var refusals = try environments.compactMapValues {
            try workshop.refusal(of: sent, trusting: nil, variables: $0)
        }
        refusals["overruled"] = try workshop.refusal(
            of: sent,
            trusting: [.intermediate],
            variables: ["SSL_CERT_FILE": file]
        )
        return refusals
    }
}
