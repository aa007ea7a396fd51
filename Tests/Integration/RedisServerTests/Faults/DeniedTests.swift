import DistributedLocks
import Foundation
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

@Suite struct DeniedTests {
    private func makeStore(_ server: TestRedisServer, _ credentials: RedisCredentials?, prefix: String = "") throws
        -> RedisStore
    {
        var configuration = try RedisConfiguration(url: server.url)
        (configuration.credentials, configuration.keyPrefix) = (credentials, prefix)
        return try RedisStore(configuration)
    }

    /// Runs a server, and a service of `alice` on it. No lock may remain.
    private func with(
        _ options: TestRedisServer.Options,
        prefix: String = "",
        _ body: (TestRedisServer, LockService) async throws -> Void
    ) async throws {
        try await TestRedisServer.with(.system, options) { server in
            try await closing(RedisScene.makeService(try makeStore(server, Self.alice, prefix: prefix))) { service in
                try await body(server, service)
                try await server.waitUntilEmpty()
            }
        }
    }

    /// Why a user that asks a server with access rules for a lock is denied.
    private func refusal(_ options: TestRedisServer.Options, _ credentials: RedisCredentials?) async throws -> String {
        try await TestRedisServer.with(.system, options) { server in
            let store = try makeStore(server, credentials)
            let reason = await expectError("denied") { try await store.acquire(RedisScene.request(.none)) }
            #expect(try await server.remainsOfLocks().isEmpty)
            await store.close()
            return reason
        }
    }

    /// Rules for `alice`, whose password is `secret`, and an administrator.
    private static func rules(_ alice: String) -> TestRedisServer.Options {
        TestRedisServer.Options(
            password: "admin",
            user: "admin",
            accessRules: ["user default off", "user admin on >admin ~* &* +@all", "user alice on >secret \(alice)"]
        )
    }

    private static let alice = RedisCredentials(user: "alice", password: "secret")

    @Test func `A server that wants a password denies a client without one`() async throws {
        let reason = try await refusal(.init(password: "secret"), nil)
        #expect(reason.contains("user or password") && reason.contains("password-file"))
    }

    @Test(arguments: [(nil, "letmein"), ("alice", "secret")])
    func `A wrong password or user name is denied`(_ user: String?, _ password: String) async throws {
        let reason = try await refusal(.init(password: "secret"), RedisCredentials(user: user, password: password))
        #expect(reason.contains("password is wrong") && !reason.contains(password))
    }

    @Test(
        arguments: [
            ("~* &* +@all -evalsha -eval", "eval"), ("~* &* +@all -publish", "publish"),
            ("~* &* +@all -subscribe", "subscribe"), ("~* &other:* +@all", "channel"), ("~other:* &* +@all", "key"),
            ("~* &* +@all -set", "can't run this command"), ("~* &* +@all -getrange", "can't run this command"),
        ]
    )
    func `A user without a right is denied, and the error names the right`(_ rules: String, _ word: String) async throws
    {
        let reason = try await refusal(Self.rules(rules), Self.alice)
        #expect(reason.contains(word) && reason.contains("see the ACL rules"), "\(reason)")
    }

    @Test func `The rights in the documentation suffice, with and without client-side caching`() async throws {
        for omission in ["", " +client|tracking +client|caching"] {
            let rules = try DocumentedRights.recommended().replacingOccurrences(of: omission, with: "")
            try await with(Self.rules(rules), prefix: "app:") { server, service in
                let lease = try await service.lock(RedisScene.name).acquire()
                let waiter = try await service.lock(RedisScene.name).queue()
                let keys = try LockKeys(LockName(RedisScene.name), prefix: "app:")
                #expect(try await service.list().map(\.name.text) == [RedisScene.name])
                #expect(await lease.release() == .released)
                let next = try await waiter.value(after: lease)
                try await server.command(["DEL", keys.lock.text])
                // Without client-side caching the next renewal notices.
                try await waitUntil("the loss") { next.loss == .removed }
                #expect(try await service.forceRelease(RedisScene.name).isEmpty)
            }
        }
    }

    @Test func `The rights in the documentation suffice for readers and permits`() async throws {
        try await with(Self.rules(try DocumentedRights.recommended()), prefix: "app:") { server, service in
            let document = try service.readWriteLock("document")
            let pool = try service.semaphore("pool", permits: 2).permit
            let readers = [try await document.read.acquire(), try await document.read.acquire()]
            let permits = [try await pool.acquire(), try await pool.acquire()]
            let writer = try await document.write.queue()
            let next = try await pool.queue()
            // They are renewed as well.
            for lease in readers + permits { try await lease.waitForRenewal() }
            for lease in readers + permits { #expect(await lease.release() == .released) }
            for lease in [try await writer.value, try await next.value] { #expect(await lease.release() == .released) }
        }
    }

    @Test func `A right that a holder and a waiter lose is denied, and works again once it is given back`() async throws
    {
        try await with(Self.rules("~* &* +@all")) { server, service in
            let lease = try await service.lock(RedisScene.name).acquire()
            try await server.command(["ACL", "SETUSER", "alice", "-evalsha"])
            await expectError("denied") { try await service.lock("b").acquire() }
            // The lease ends here before it ends there.
            try await waitUntil("the loss") { lease.loss != nil }
            #expect(lease.loss?.denial?.contains("evalsha") == true, "\(lease.state)")
            try await server.command(["ACL", "SETUSER", "alice", "+evalsha"])
            let next = try await service.lock(RedisScene.name).acquire(timeout: waitTimeout)
            #expect(next.fencingToken > lease.fencingToken)
            #expect(await next.release() == .released)
        }
    }
}

extension LossReason {
    /// What the server has denied, if that is the reason.
    var denial: String? {
        if case .denied(let reason) = self { reason } else { nil }
    }
}
