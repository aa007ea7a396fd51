import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

/// SASL DIGEST-MD5 on real servers.
@Suite(.timeLimit(.minutes(10))) struct SASLTests {
    /// ISO 8859-1 is hashed differently from other text.
    private static let users = ["app": "s3cret", "other": "0ther", "j\u{F6}": "p\u{E4}ss", "euro": "\u{E4}\u{20AC}"]

    private static func options(isRequired: Bool) -> TestZooKeeperServer.Options {
        .init(saslUsers: users, settings: ["sessionRequireClientSASLAuth": "\(isRequired)"])
    }

    private func url(_ login: String, at address: String, _ options: String = "&auth=sasl") -> String {
        "zookeeper://\(login)\(address)/locks?timeout=1m\(options)"
    }

    private func expectDenied(
        _ url: String,
        saying words: String,
        sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        try await closing(LockService(try ZooKeeperStore(url))) { service in
            let text = await expectError("denied", saying: words, sourceLocation: sourceLocation) {
                try await service.lock("job").acquire(timeout: waitTimeout)
            }
            #expect(!text.contains("s3cret"), sourceLocation: sourceLocation)
        }
    }

    @Test func `A server that requires SASL serves its users, and all others learn what is missing`() async throws {
        try await TestZooKeeperServer.with(Self.options(isRequired: true)) { server in
            for (user, password) in Self.users {
                var configuration = try ZooKeeperConfiguration(url: url("", at: server.address, ""))
                configuration.credentials = ZooKeeperCredentials(user: user, password: password)
                configuration.authentication = .sasl
                try await closing(LockService(try ZooKeeperStore(configuration))) { service in
                    _ = try await service.lock("job").expectFree()
                }
            }
            try await expectDenied(url("other:s3cret@", at: server.address), saying: "rejects the SASL user")
            try await expectDenied(url("nobody:s3cret@", at: server.address), saying: "rejects the SASL user")
            try await expectDenied(url("", at: server.address, ""), saying: "name a user and password")
            try await expectDenied(
                url("app:s3cret@", at: server.address, ""),
                saying: "add auth=sasl to the URL (Kerberos is not supported)"
            )

            let place = "zookeeper://app:s3cret@\(server.address)/locks"
            let fit = try await StoreKind.diagnose(zooKeeper: place, "&auth=sasl")
            #expect(fit.problems == [], "\(fit.text)")
            fit.expect(.ok, "connection", saying: "with a SASL login")
            fit.expect(.ok, "users", saying: "must authenticate")
            let unfit = try await StoreKind.diagnose(zooKeeper: place)
            #expect(unfit.count == 1, "\(unfit.text)")
            unfit.expect(.unfit, "connection", saying: "add auth=sasl")
        }
    }

    @Test func `A server without SASL is not used without a login`() async throws {
        let address = try await SharedZooKeeper.server().address
        try await expectDenied(url("app:s3cret@", at: address), saying: "does not offer SASL DIGEST-MD5")
    }

    @Test func `Nodes of acl=creator are for the SASL user, also in Curator`() async throws {
        var options = Self.options(isRequired: false)
        // Such a server reports no error for a wrong password.
        options.settings["allowSaslFailedClients"] = "true"
        try await TestZooKeeperServer.with(options) { server in
            let own = url("app:s3cret@", at: server.address, "&auth=sasl&acl=creator&session-timeout=1h")
            try await closing(LockService(try ZooKeeperStore(own))) { service in
                let lease = try await service.lock("job").acquire()
                try await expectDenied(url("other:0ther@", at: server.address), saying: "has this SASL user")
                try await expectDenied(url("app:s3cret@", at: server.address, ""), saying: "for a sasl: ACL")
                try await expectDenied(url("app:wrong@", at: server.address), saying: "rejects the SASL user")

                let curator = try await startCurator(waitingFor: "/locks/job", on: server)
                try await retryUntil("Curator's node") { try await service.status(of: "job").waiters.count == 1 }
                let released = PeerProcess.now
                #expect(await lease.release() == .released)
                #expect(try await curator.time("acquired") > released)
            }
            try await StoreKind.diagnose(zooKeeper: "zookeeper://app:s3cret@\(server.address)", "&auth=sasl")
                .expect(.ok, "users", saying: "every client that reaches the server")
        }
    }

    private func startCurator(waitingFor path: String, on server: TestZooKeeperServer) async throws -> PeerProcess {
        let module = "org.apache.zookeeper.server.auth.DigestLoginModule"
        let login = #"Client { \#(module) required username="app" password="s3cret"; };"#
        try server.folder.write(login, to: "client.conf")
        let properties = [
            "-Djava.security.auth.login.config=\(server.folder.file("client.conf"))", "-Dzookeeper.fips-mode=false",
        ]
        var words = try await CuratorProgram.command()
        words.insert(contentsOf: properties, at: 1)
        return try PeerProcess(words + ["wait", server.address, path])
    }

    @Test func `A holder and a waiter keep their nodes through a restart with a new password`() async throws {
        let folder = TemporaryFolder()
        let file = try folder.file("password", "s3cret\n")
        try await TestZooKeeperServer.with(Self.options(isRequired: true)) { server in
            let url = url("app@", at: server.address, "&auth=sasl&acl=creator&session-timeout=1h&password-file=\(file)")
            try await expectHandOver(of: { try ZooKeeperStore(url) }) {
                _ = try folder.file("password", "rotated\n")
                try server.writeSASLUsers(["app": "rotated"])
                try await server.restart()
            }
        }
    }

    @Test func `A holder whose logins are rejected does not keep its lock, and recovers with the password`()
        async throws
    {
        let folder = TemporaryFolder()
        let file = try folder.file("password", "s3cret\n")
        try await TestZooKeeperServer.with(Self.options(isRequired: true)) { server in
            try await ZooKeeperProxy.with(server) { proxy in
                // The session outlasts the pause between rejected logins, each of which extends it.
                let urls = [
                    url("app@", at: proxy.address, "&auth=sasl&session-timeout=5s&password-file=\(file)"),
                    url("other:0ther@", at: server.address),
                ]
                try await closing(all: urls.map { LockService(try ZooKeeperStore($0)) }) { services in
                    let lease = try await services[0].lock("job").acquire()
                    _ = try folder.file("password", "wrong\n")
                    proxy.cut()
                    let next = try await services[1].lock("job").acquire(timeout: waitTimeout)
                    #expect(!lease.state.isValid)
                    _ = try folder.file("password", "s3cret\n")
                    try await retryUntil("a login") {
                        try await services[0].status(of: "job").holders.first?.token == next.fencingToken
                    }
                    #expect(await next.release() == .released)
                }
            }
        }
    }
}
