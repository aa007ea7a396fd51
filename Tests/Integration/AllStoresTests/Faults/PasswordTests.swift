import DistributedLocks
import Glibc
import TestSupport
import Testing

@testable import ServerSupport

/// Passwords and tokens that change while a lock is held and waited for.
@Suite(.timeLimit(.minutes(10))) struct PasswordTests {
    /// Gives the body a server with a login, and a client behind a proxy that has the password in a file.
    private func withLogin(
        on store: TestedStore,
        _ body: (any ServerUnderTest, ClientOptions, _ folder: TemporaryFolder, any Network) async throws -> Void
    ) async throws {
        func run<Target: ServerUnderTest>(on target: Target) async throws {
            try await FaultProxy<Target.Wire>.with(ports: [target.port]) { proxy in
                let folder = TemporaryFolder()
                var client = ClientOptions(hosts: proxy.address, requestTimeout: .seconds(20))
                client.passwordFile = try folder.file("password", target.password + "\n")
                try await body(target, client, folder, proxy)
            }
        }
        try await store.withServer(ServerNeeds(hasLogin: true)) { try await run(on: $0) }
    }

    @Test(arguments: Scenario.rotatedPassword.stores)
    func `A holder and a waiter go on with a password file that was rewritten`(_ store: TestedStore) async throws {
        try await withLogin(on: store) { target, client, folder, network in
            var client = client
            client.lease = .seconds(300)
            try await expectHandOver(of: { try target.open(client) }, configuration: client.configuration) {
                network.beginOutage()
                // As with `command > file`, the file is empty until the new password is known.
                _ = try folder.file("password", "")
                _ = try folder.file("password", try await target.changePassword() + "\n")
                try network.accept()
            }
        }
    }

    @Test(arguments: Scenario.rotatedPassword.stores)
    func `A password file that is missing for a while is tried again`(_ store: TestedStore) async throws {
        try await withLogin(on: store) { target, client, folder, network in
            try await target.withService(client) { service in
                let file = folder.file("password")
                let lease = try await service.lock("job").acquire()
                #expect(rename(file, "\(file).new") == 0)
                network.cut()
                if store == .kubernetes {
                    // It keeps the token that it has.
                    network.beginOutage()
                    await expectError("unreachable") {
                        try await service.lock("job").acquire(timeout: .milliseconds(100))
                    }
                    try network.accept()
                    try await service.waitForConnection()
                } else {
                    try await waitUntil("an error with the path") {
                        let error = await LockError.thrown { try await service.lock("job").tryAcquire() }
                        return error?.kind == "unreachable" && error?.description.contains(file) == true
                    }
                }
                #expect(rename("\(file).new", file) == 0)
                try await retryUntil("the connection") { try await service.status(of: "job").holders.count == 1 }
                try await lease.waitUntilConfirmed()
                #expect(await lease.release() == .released)
            }
        }
    }

    @Test(arguments: Scenario.refusedPassword.stores)
    func `A wait ends as denied once the password is refused, and a new one is tried`(_ store: TestedStore) async throws
    {
        try await withLogin(on: store) { target, client, folder, network in
            try await target.withService(client) { service in
                let former = target.password
                try await service.lock("job").expectFree()
                let new = try await target.changePassword()
                network.cut()
                let words = [TestedStore.redis: "password is wrong", .postgres: "password"][store, default: "401"]
                // On Kubernetes a waiter retries a 401, so this timeout passes in full.
                let text = await expectError("denied", saying: words) {
                    try await service.lock("job").acquire(timeout: .seconds(30))
                }
                #expect(!text.contains(former))

                _ = try folder.file("password", new + "\n")
                // The first request has to work: a longer wait would also end with the reload after a minute.
                if store == .kubernetes { _ = try await service.status(of: "job") }
                try await service.lock("job").waitForTurn()
            }
        }
    }

    @Test(arguments: Scenario.refusedPassword.stores)
    func `A job and a leader that the server has accepted outlast refused logins`(_ store: TestedStore) async throws {
        try await withLogin(on: store) { target, client, folder, network in
            let warnings = WarningLog()
            var configuration = client.configuration
            configuration.logger = warnings.logger
            try await closing(LockService(target.open(client), configuration: configuration)) { locks in
                let runs = Shared(0)
                let terms = Shared(0)
                let job = try PeriodicJobService(locks.lock("job"), per: .seconds(1)) { _ in runs.withLock { $0 += 1 } }
                let leader = try LeaderService(locks.election("leader")) { _ in terms.withLock { $0 += 1 } }
                let services = [Task { try await job.run() }, Task { try await leader.run() }]
                defer { for service in services { service.cancel() } }
                func waitForWork() async throws {
                    let runCount = runs.withLock { $0 }
                    let termCount = terms.withLock { $0 }
                    try await waitUntil("a run and a term", details: { "\(warnings.all.suffix(5))" }) {
                        runs.withLock { $0 > runCount + 1 } && terms.withLock { $0 > termCount }
                    }
                }
                try await waitForWork()

                let new = try await target.changePassword()
                network.cut()
                try await waitUntil("a denial") {
                    await LockError.thrown { try await locks.status(of: "job") }?.kind == "denied"
                }
                // Time for both services to be refused.
                try await Task.sleep(for: .seconds(3))
                _ = try folder.file("password", new + "\n")
                try await waitForWork()
            }
        }
    }
}
