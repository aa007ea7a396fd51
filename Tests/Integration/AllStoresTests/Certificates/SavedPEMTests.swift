import DistributedLocks
import Foundation
import ServerSupport
import TestSupport
import Testing

@testable import NetworkSupport

/// Certificates and keys as an editor on Windows saves them.
@Suite struct SavedPEMTests {
    private static func saved(_ path: String) throws -> [UInt8] {
        let text = try String(contentsOfFile: path, encoding: .utf8)
        return Array(("\u{FEFF}" + text.replacing("\n", with: "\r\n") + "\r\n").utf8)
    }

    @Test func `Files with a byte order mark and CRLF mean what the clean ones do`() async throws {
        let files = try await TestCertificates.make()
        var options = ServerTLS()
        options.trustRoots = "ca"
        options.certificateChain = "cert"
        options.privateKey = "key"
        options.contents = try [
            "ca": Self.saved(files.authority.certificate) + Self.saved(files.server.certificate),
            "cert": Self.saved(files.client.certificate),
            "key": Self.saved(files.client.key),
        ]
        #expect(try TLSFiles(options).trustedCertificates()?.count == 2)
        #expect(throws: Never.self) { try TLSClient(options) }
    }

    @Test func `The error for a file in UTF-16 names its encoding`() async throws {
        let files = try await TestCertificates.make()
        let text = try String(contentsOfFile: files.authority.certificate, encoding: .utf8)
        let folder = TemporaryFolder()
        let bytes: [UInt8] = [0xFF, 0xFE] + text.utf8.flatMap { [$0, 0] }
        var options = ServerTLS()
        options.trustRoots = try folder.file("ca.pem", bytes, mode: 0o644)
        await expectError("invalid", saying: "is in UTF-16") { [options] in try TLSFiles(options) }
        withExtendedLifetime((files, folder)) {}
    }
}
