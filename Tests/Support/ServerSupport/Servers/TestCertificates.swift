import Foundation
import TestSupport

/// An authority of its own with a certificate for a server and one for a client, made by `openssl`.
///
/// Two of these know nothing of each other: a certificate of the one is a stranger's to the other.
package final class TestCertificates: Sendable {
    /// The paths of two files in PEM format.
    package struct Pair: Sendable {
        package var certificate: String
        package var key: String
    }

    /// What is wrong with the certificate of the server, if anything.
    package enum Flaw: Hashable, Sendable {
        case none
        /// It has a common name, `localhost`, and no alternative names.
        case commonNameOnly
        /// It has expired.
        case expired
        /// It is made for clients.
        case forClients
        /// It was issued by itself.
        case selfSigned
    }

    package let authority: Pair
    package let server: Pair
    package let client: Pair
    private let folder: TemporaryFolder

    private init(_ names: [String], _ flaw: Flaw) throws {
        folder = TemporaryFolder()
        authority = Self.pair("authority", folder)
        server = Self.pair("server", folder)
        client = Self.pair("client", folder)
        try Self.make(authority, "Test authority", [])
        let issued = ["-CA", authority.certificate, "-CAkey", authority.key, "-addext", "basicConstraints=CA:FALSE"]
        try makeServer(names, flaw, issued)
        try Self.make(client, "Test client", issued + ["-addext", "extendedKeyUsage=clientAuth"])
    }

    /// Makes new ones.
    ///
    /// - Parameters:
    ///   - names: What the server is called, as `openssl` writes it in `subjectAltName`.
    ///   - flaw: What is wrong with the server's certificate.
    /// - Returns: The certificates; their files are there as long as the object is.
    /// - Throws: With what `openssl` says, if it fails.
    package static func make(
        names: [String] = ["DNS:localhost", "IP:127.0.0.1"],
        flaw: Flaw = .none
    ) async throws -> TestCertificates {
        try await blocking { try TestCertificates(names, flaw) }
    }

    /// The options of a URL with which a client trusts the authority, and shows its certificate.
    package var query: String { "ca=\(authority.certificate)&cert=\(client.certificate)&key=\(client.key)" }

    /// Puts other certificates into the files of these.
    package func replace(by others: TestCertificates) throws {
        for (old, new) in [(authority, others.authority), (server, others.server), (client, others.client)] {
            try replace(old.certificate, by: new.certificate)
            try replace(old.key, by: new.key)
        }
    }

    /// In one step, so that no reader sees half of it.
    private func replace(_ path: String, by other: String) throws {
        let fresh = "\(path).new"
        try FileManager.default.copyItem(atPath: other, toPath: fresh)
        guard rename(fresh, path) == 0 else { throw TestFailure("cannot replace \(path)") }
    }

    private func makeServer(_ names: [String], _ flaw: Flaw, _ issued: [String]) throws {
        let alternatives = ["-addext", "subjectAltName=\(names.joined(separator: ","))"]
        let use = ["-addext", "extendedKeyUsage=\(flaw == .forClients ? "clientAuth" : "serverAuth")"]
        switch flaw {
        case .none, .forClients: try Self.make(server, "Test server", issued + alternatives + use)
        case .commonNameOnly: try Self.make(server, "localhost", issued + use)
        case .selfSigned: try Self.make(server, "Test server", alternatives + use)
        case .expired: try makeExpired(alternatives + use)
        }
    }

    private func makeExpired(_ extensions: [String]) throws {
        let request = folder.file("request")
        let key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-noenc", "-keyout", server.key]
        try ChildProgram.run(
            ["openssl", "req", "-new", "-subj", "/CN=Test server", "-out", request] + key + extensions
        )
        try ChildProgram.run([
            "openssl", "x509", "-req", "-in", request, "-out", server.certificate, "-copy_extensions", "copyall",
            "-days", "-1", "-CA", authority.certificate, "-CAkey", authority.key, "-CAcreateserial",
            "-CAserial", folder.file("serial"),
        ])
    }

    private static func pair(_ name: String, _ folder: TemporaryFolder) -> Pair {
        Pair(certificate: folder.file("\(name).crt"), key: folder.file("\(name).key"))
    }

    private static func make(_ pair: Pair, _ name: String, _ extra: [String]) throws {
        try ChildProgram.run(
            [
                "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-noenc",
                "-days", "2", "-subj", "/CN=\(name)", "-keyout", pair.key, "-out", pair.certificate,
            ] + extra
        )
    }
}
