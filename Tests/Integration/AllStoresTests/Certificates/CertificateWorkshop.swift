import DistributedLocks
import Foundation
import NIOCore
import NIOEmbedded
import NIOSSL
import TestSupport

@testable import NetworkSupport
@testable import ServerSupport

/// A test helper that makes certificates from recipes with the `openssl` program, and gets two verdicts on a chain of
/// them: that of `openssl verify`, and that of `TLSClient` in a real handshake. Tests compare the two.
///
/// The server's name is always `db.test`. Each certificate and key is made once, so equal recipes give the same bytes.
/// The methods block.
final class CertificateWorkshop {
    /// How a connection has ended, and whether each side has got the other's data.
    struct Outcome {
        let error: (any Error)?
        let serverHasRead: Bool
        let clientHasRead: Bool
    }

    let folder: TemporaryFolder
    private var certificates: [CertificateRecipe: String] = [:]
    private var keys: [[String]: String] = [:]

    init() throws {
        folder = TemporaryFolder()
        try folder.write("01\n", to: "serial")
        let configuration = """
            [test]
            database = \(folder.file("index"))
            serial = \(folder.file("serial"))
            policy = names
            [names]
            commonName = supplied

            """
        try folder.write(configuration, to: "configuration")
    }

    /// Writes certificates into one file, and returns its path.
    func file(_ name: String, of recipes: [CertificateRecipe]) throws -> String {
        let texts = try recipes.map { try String(contentsOfFile: certificate($0), encoding: .utf8) }
        try folder.write(texts.joined(), to: name)
        return folder.file(name)
    }

    /// The certificates as NIOSSL's objects.
    func originals(of recipes: [CertificateRecipe]) throws -> [NIOSSLCertificate] {
        try recipes.flatMap { try NIOSSLCertificate.fromPEMFile(certificate($0)) }
    }

    /// The reference verdict. Any certificate of the CA file may end the chain (`-partial_chain`), and weak keys and
    /// hashes are refused (`-auth_level 2`).
    func isAcceptedByOpenSSL(_ chain: ChainCase) throws -> Bool {
        let trusted = try file("trusted", of: chain.trusted)
        let sent = try file("sent", of: chain.sent)
        do {
            try ChildProgram.run([
                "openssl", "verify", "-purpose", "sslserver", "-partial_chain", "-auth_level", "2",
                "-verify_hostname", "db.test", "-trusted", trusted, "-untrusted", sent, sent,
            ])
            return true
        } catch let error where "\(error)".contains("verification failed") {
            return false
        }
    }

    /// Connects a `TLSClient` in memory to a server that sends these certificates.
    ///
    /// `trusted` is the client's CA file. If it is `nil`, the client trusts the system's CAs: those in `systemRoots`,
    /// and those that the environment `variables` name.
    ///
    /// - Returns: The error of the client; `nil` if its data has reached the server.
    func refusal(
        of sent: [CertificateRecipe],
        trusting trusted: [CertificateRecipe]?,
        variables: [String: String] = [:],
        systemRoots: NIOSSLTrustRoots = .default
    ) throws -> String? {
        var options = ServerTLS()
        if let trusted {
            options.trustRoots = "ca"
            options.contents["ca"] = try Array(Data(contentsOf: URL(filePath: file("trusted", of: trusted))))
        }
        let client = try TLSClient(options, system: SystemTrust(roots: systemRoots) { variables[$0] })
        let outcome = try connect(toServerSending: sent) { try client.encrypt($0, to: "db.test") }
        if let error = outcome.error { return "\(error)" }
        guard outcome.serverHasRead else { throw TestFailure("the handshake is stuck") }
        return nil
    }

    /// Runs a handshake in memory. Both sides write before it begins, and the exchange goes on after an error, so the
    /// outcome shows any data that leaks despite a refusal.
    func connect(
        toServerSending sent: [CertificateRecipe],
        addHandlers: (any Channel) throws -> Void
    ) throws -> Outcome {
        let server = EmbeddedChannel(handler: try serverHandler(sending: sent))
        let client = EmbeddedChannel()
        defer { [client, server].forEach(Self.end) }
        try addHandlers(client)
        let address = try SocketAddress(ipAddress: "127.0.0.1", port: 1)
        for channel in [server, client] {
            channel.connect(to: address, promise: nil)
            channel.writeAndFlush(ByteBuffer(string: "secret"), promise: nil)
        }
        var errors: [any Error] = []
        while let request = try client.readOutbound(as: ByteBuffer.self) {
            let serverResult = Result { try server.writeInbound(request) }
            // One read, so that the server's data can arrive together with the end of the handshake.
            var replies = ByteBuffer()
            while let reply = try server.readOutbound(as: ByteBuffer.self) { replies.writeImmutableBuffer(reply) }
            do { if replies.readableBytes > 0 { try client.writeInbound(replies) } } catch { errors.append(error) }
            client.embeddedEventLoop.run()
            do { try client.throwIfErrorCaught() } catch { errors.append(error) }
            if case .failure(let error) = serverResult { errors.append(error) }
        }
        return Outcome(
            error: errors.first,
            serverHasRead: try server.readInbound(as: ByteBuffer.self) != nil,
            clientHasRead: try client.readInbound(as: ByteBuffer.self) != nil
        )
    }

    private static func end(_ channel: EmbeddedChannel) {
        // Otherwise TLS waits for the peer's close_notify.
        channel.pipeline.fireChannelInactive()
        _ = try? channel.finish()
    }

    private func serverHandler(sending sent: [CertificateRecipe]) throws -> NIOSSLServerHandler {
        let chain = try NIOSSLCertificate.fromPEMFile(file("sent", of: sent))
        let configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: chain.map { .certificate($0) },
            privateKey: .privateKey(try NIOSSLPrivateKey(file: key(of: sent[0].subject), format: .pem))
        )
        return NIOSSLServerHandler(context: try NIOSSLContext(configuration: configuration))
    }

    private func certificate(_ recipe: CertificateRecipe) throws -> String {
        if let path = certificates[recipe] { return path }
        var words = ["openssl", "ca", "-batch", "-notext", "-config", folder.file("configuration"), "-name", "test"]
        words += try recipe.issuer.map { ["-cert", try certificate(.authority($0))] } ?? ["-selfsign"]
        words += ["-keyfile", try key(of: recipe.issuer ?? recipe.subject), "-md", recipe.hash]
        words += recipe.signatureOptions.flatMap { ["-sigopt", $0] }
        words += ["-in", try key(of: recipe.subject) + ".request", "-subj", "/CN=\(recipe.subject.name)"]
        words += ["-startdate", "\(recipe.years.lowerBound)0101000000Z"]
        words += ["-enddate", "\(recipe.years.upperBound)0101000000Z"]
        if !recipe.extensions.isEmpty {
            try folder.write(recipe.extensions.map { "\($0)=\($1)\n" }.sorted().joined(), to: "extensions")
            words += ["-extfile", folder.file("extensions")]
        }
        var path = folder.file("certificate-\(certificates.count)")
        // An empty database, since `openssl ca` refuses a subject that it has already certified.
        try folder.write("", to: "index")
        try ChildProgram.run(words + ["-outdir", folder.path, "-out", path])
        if recipe.hasTrustSettings {
            try ChildProgram.run(["openssl", "x509", "-addtrust", "serverAuth", "-in", path, "-out", path + ".trusted"])
            path += ".trusted"
        }
        certificates[recipe] = path
        return path
    }

    /// Returns the path of the party's private key. Its signing request lies beside it, with the suffix `.request`.
    private func key(of party: CertificateRecipe.Party) throws -> String {
        let label = [party.key] + party.algorithm
        if let path = keys[label] { return path }
        let path = folder.file("key-\(keys.count)")
        let words = ["openssl", "req", "-new", "-noenc", "-subj", "/CN=x", "-keyout", path, "-out", path + ".request"]
        try ChildProgram.run(words + ["-newkey"] + party.algorithm)
        keys[label] = path
        return path
    }
}
