import DistributedLocks
import Foundation
import NIOSSL
import TestSupport
import Testing

@testable import NetworkSupport
@testable import ServerSupport

/// Checks when the TLS client may skip the system's CA bundle, which is slow to parse.
///
/// A system has its CAs twice: all in one bundle, and one per file in a hashed folder, where `openssl rehash` links
/// each under the hash of its subject. The client may use the folder alone only if that cannot change any verdict. The
/// arguments of a test are the CAs of the bundle, and those of the folder.
@Suite(.timeLimit(.minutes(20))) struct HashedFolderTests {
    private static let other = CertificateRecipe.authority(.init("Other CA"))
    private static let renewed = CertificateRecipe.root.valid(in: 2021...2121)
    private static let expired = CertificateRecipe.root.valid(in: 2020...2021)
    /// A CA with the root's name and another key. BoringSSL tries only one CA of a name, so it matters which is loaded.
    private static let rekeyed = CertificateRecipe.root.changed { $0.subject.key = "second" }

    @Test(arguments: [
        ([.root, other], [.root, other]), ([.root], [.root, other]), ([.root, renewed], [renewed, .root]),
    ])
    func `The system's CA bundle is not loaded if the hashed folder has the same CAs`(
        bundle: [CertificateRecipe],
        hashed: [CertificateRecipe]
    ) async throws {
        try await withSystem(bundle: bundle, hashed: hashed) { workshop, folder in
            // Only the folder can make the client trust this server.
            let sent = [CertificateRecipe.server.issued(by: .root)]
            return try workshop.refusal(of: sent, trusting: nil, systemFolder: folder) == nil
        }
    }

    @Test(arguments: [
        ([.root, other], [.root]), ([.root], [.root, rekeyed]), ([.root], [renewed]), ([], [.root]),
        ([.root, expired], [.root, expired]), ([.root, rekeyed], [.root, rekeyed]),
    ])
    func `The system's CA bundle is loaded if the hashed folder could change a verdict`(
        bundle: [CertificateRecipe],
        hashed: [CertificateRecipe]
    ) async throws {
        try await withSystem(bundle: bundle, hashed: hashed) { _, folder in try Self.loadsBundle(folder) }
    }

    @Test func `The system's CA bundle is loaded if a link has the hash of a replaced CA`() async throws {
        try await withSystem(bundle: [.root], hashed: [Self.other]) { workshop, folder in
            // Replaces the file behind the link, which keeps the hash of the former subject.
            _ = try workshop.file("system/0.pem", of: [.root])
            return try Self.loadsBundle(folder)
        }
    }

    @Test func `A CA from SSL_CERT_FILE does not hide a system CA of the same name`() async throws {
        try await withSystem(bundle: [.root], hashed: [.root]) { workshop, folder in
            try Self.loadsBundle(folder, variables: ["SSL_CERT_FILE": workshop.file("added", of: [Self.rekeyed])])
        }
    }

    private static func loadsBundle(_ folder: HashedFolder, variables: [String: String] = [:]) throws -> Bool {
        let system = SystemTrust(folder: folder) { variables[$0] }
        return try TLSClient(ServerTLS(), system: system).prepare().context.configuration.trustRoots == .default
    }

    /// Builds a folder like `/etc/ssl/certs` with these CAs, and expects that `condition` holds for it.
    private func withSystem(
        bundle: [CertificateRecipe],
        hashed: [CertificateRecipe],
        expect condition: @escaping @Sendable (CertificateWorkshop, HashedFolder) throws -> Bool
    ) async throws {
        let holds = try await blocking {
            let workshop = try CertificateWorkshop()
            let folder = HashedFolder(path: workshop.folder.file("system"))
            try FileManager.default.createDirectory(atPath: folder.path, withIntermediateDirectories: false)
            for (number, recipe) in hashed.enumerated() { _ = try workshop.file("system/\(number).pem", of: [recipe]) }
            try ChildProgram.run(["openssl", "rehash", folder.path])
            _ = try workshop.file("system/ca-certificates.crt", of: bundle)
            return try withExtendedLifetime(workshop) { try condition(workshop, folder) }
        }
        #expect(holds)
    }
}
