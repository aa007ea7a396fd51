import DistributedLocks
import Foundation
import ServerSupport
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
}
