import DistributedLocks
import NetworkSupport
import NetworkTestSupport
import TestSupport
import Testing

@testable import ServerSupport

/// Which certificates are accepted, what is said of the others, and certificates that change under a lock.
@Suite(.timeLimit(.minutes(20))) struct CertificateTests {
    /// Gives the body a server that asks for a certificate, and a client that has one.
    private func withServer(
        on store: TestedStore,
        _ body: (any ServerUnderTest, ClientOptions, TestCertificates) async throws -> Void
    ) async throws {
        let certificates = try await TestCertificates.make()
        try await store.withServer(ServerNeeds(tls: TLSPort(certificates: certificates, clients: .must))) { target in
            var client = ClientOptions.patient
            client.hosts = "localhost:\(target.port)"
            // On a busy machine a server takes more than ten seconds to start.
            client.lease = .seconds(120)
            client.tls = ClientOptions.TLS(authority: certificates.authority.certificate, identity: certificates.client)
            try await body(target, client, certificates)
        }
    }

    /// All drivers share the code that checks a certificate. ZooKeeper and Kubernetes are slow to start, so they get
    /// only the case with the most attempts, unless this is a soak.
    private static let cases = Scenario.certificates.stores.flatMap { store in
        let isSlow = store == .zookeeper || store == .kubernetes
        let usual = isSlow ? Array(CertificateCase.all.prefix(1)) : CertificateCase.all
        return sized(usual, soak: CertificateCase.all).map { (store, $0) }
    }

    @Test(arguments: cases)
    func `A certificate has to be for the server's name, valid, and issued by the authority`(
        _ store: TestedStore,
        _ certificate: CertificateCase
    ) async throws {
        #expect(try await certificate.failures(on: store) == [])
    }

    @Test(arguments: Scenario.certificates.stores)
    func `Locks work over TLS, also by a second address, and a client without the right certificate is told so`(
        _ store: TestedStore
    ) async throws {
        let strangers = try await TestCertificates.make()
        try await withServer(on: store) { target, client, _ in
            try await expectHandOver(of: { try target.open(client) }, after: {})

            for identity in [nil, strangers.client] {
                var stranger = client
                stranger.tls?.identity = identity
                try await target.withService(stranger) { service in
                    let error = await LockError.thrown { try await service.lock("job").tryAcquire() }
                    let text = error?.description ?? ""
                    // These two let the handshake pass without a certificate, and refuse the login.
                    let mayDeny = [.postgres, .kubernetes].contains(store)
                    #expect(error?.kind == "unreachable" || mayDeny && error?.kind == "denied", "\(text)")
                    #expect(!text.contains(".cc:"), "\(text)")
                    // ZooKeeper hangs up without a word, and Kubernetes takes it for an anonymous user.
                    let isNamed = identity == nil && [.redis, .postgres].contains(store)
                    #expect(!isNamed || text.contains("client certificate"), "\(text)")
                }
            }

            for bad in [BadServer.silent, .hangsUp, .nonsense] {
                let port = try Descriptors.freePort()
                let resolver = try FixedResolver("localhost", ("127.0.0.2", port), ("127.0.0.1", target.port))
                try await bad.serve(at: "127.0.0.2", port) {
                    if Scenario.severalHosts.obstacle(on: store) == nil, bad != .nonsense {
                        var listing = client
                        listing.hosts = "127.0.0.2:\(port),localhost:\(target.port)"
                        try await target.withService(listing) {
                            try await $0.lock("job").waitForTurn()
                        }
                    }
                    try await target.withService(client, resolver: resolver) {
                        try await $0.lock("job").expectFree()
                    }
                }
            }
        }
    }

    @Test(arguments: Scenario.rotatedCertificates.stores)
    func `A holder and a waiter go on with another authority, and other certificates and keys`(_ store: TestedStore)
        async throws
    {
        let new = try await TestCertificates.make()
        try await withServer(on: store) { target, client, certificates in
            try await expectHandOver(of: { try target.open(client) }, configuration: client.configuration) {
                try certificates.replace(by: new)
                try await target.restart(keepingData: true)
            }
        }
    }

    @Test(arguments: Scenario.rotatedCertificates.stores)
    func `A key that is half written is read again`(_ store: TestedStore) async throws {
        try await withServer(on: store) { target, client, certificates in
            let proxy = try FaultProxy<ProxiedBytes>([target.port])
            defer { proxy.end() }
            let folder = TemporaryFolder()
            let whole = Descriptors.contents(certificates.client.key)
            let key = try folder.file("key", whole)
            var client = client
            client.hosts = "localhost:\(proxy.port)"
            client.tls?.identity?.key = key
            try await target.withService(client) { service in
                let lease = try await service.lock("job").acquire()
                _ = try folder.file("key", "half of a k")
                proxy.beginOutage()
                await expectError("unreachable") { try await service.lock("job").acquire(timeout: .milliseconds(100)) }
                try proxy.accept()
                // A kubeconfig has a name for the file.
                let words = "key file (key) \(store == .kubernetes ? "client-key" : key)"
                try await waitUntil("an error that names the key") {
                    let error = await LockError.thrown { try await service.lock("job").tryAcquire() }
                    return error?.kind == "unreachable" && error?.description.contains(words) == true
                }

                _ = try folder.file("key", whole)
                try await retryUntil("the connection") { try await service.status(of: "job").holders.count == 1 }
                try await lease.waitUntilConfirmed()
                #expect(await lease.release() == .released)
            }
        }
    }
}
