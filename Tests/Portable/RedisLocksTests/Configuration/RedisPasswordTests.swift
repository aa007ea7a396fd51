import DistributedLocks
import NetworkSupport
import NetworkTestSupport
import TestSupport
import Testing

@testable import RedisLocks

@Suite struct RedisPasswordTests {
    @Test func `The password comes from the variable that the URL names, or else from the usual one`() throws {
        func credentials(_ url: String, usual: String? = "p") throws -> RedisCredentials? {
            try RedisConfiguration.read(url, usual: usual).credentials
        }
        #expect(try credentials("redis://a", usual: nil) == nil && credentials("redis://a", usual: "") == nil)
        let usual = Password("p", source: .fallback("USUAL"))
        #expect(try credentials("redis://a") == RedisCredentials(user: nil, secret: usual))
        #expect(try credentials("redis://u@a")?.user == "u")
        #expect(try credentials("redis://u:q@a")?.password == "q")
        #expect(try credentials("redis://a?password-env=SECRET")?.password == "from it")
        #expect(throws: LockError.self) { try credentials("redis://a?password-env=UNSET") }
        #expect(throws: LockError.self) { try credentials("redis://a?password-env=USUAL", usual: "") }
        #expect(throws: LockError.self) { try credentials("redis://u@a", usual: "") }
        #expect(try RedisConfiguration(url: "redis://a?password-env=PATH").credentials?.password.isEmpty == false)
    }

    /// The parts of a URL around a password, right and wrong.
    static let shapes = [
        "redis://:_@host", "redis://user:_@host:1/2?prefix=x", "rediss://user:_@a,b", "redis+unix://:_@/run/x",
        "redis://user:_",
        "redis://:_", "redis://_", "redis://_@host", "redis:user:_@host", "redis:/user:_@host", "_", "_@host",
        "user:_@host",
        "redis://user:_@", "redis://user:_@host:x", "redis://user:_@host:0", "redis://user:_@host/x",
        "redis://user:_@host?x=1",
        "redis://user:_@host?timeout=x", "redis://user:_@ho st", "redis://user:_@a,b:x", "redis://user:_@a,user:_@b",
        "redis://user:_@host?prefix=", "redis://user:_@host?password-env=NONE", "redis://u u:_@host",
        "redis://%zz:_@host",
        "redis://[user:_@host", "redis+unix://user:_@host/x", "unix://user:_@", "redis://user:_@host#x",
        "http://user:_@host",
    ]

    @Test(arguments: 0..<UInt64(sized(2, soak: 10)))
    func `No text of the configuration contains the password`(_ chunk: UInt64) async {
        await RedisConfiguration.expectHiddenPasswords(in: Self.shapes, seed: chunk)
    }

    @Test func `Credentials show the user`() {
        #expect("\(RedisCredentials(user: "deploy", password: "secret"))" == "deploy (password not shown)")
        #expect("\(RedisCredentials(password: "secret"))" == "default user (password not shown)")
        #expect(!Secret.shown(RedisCredentials(user: "deploy", password: "sesame")).contains("sesame"))
    }
}
