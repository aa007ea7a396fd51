import DistributedLocks
import NetworkSupport
import NetworkTestSupport
import TestSupport
import Testing

@testable import ZooKeeperLocks

@Suite struct ZooKeeperPasswordTests {
    private typealias Configuration = ZooKeeperConfiguration

    @Test func `The password is in the URL, a file, a variable that is named, or the usual one`() throws {
        let folder = TemporaryFolder()
        let path = try folder.file("password", "secret\nmore\n")
        let passwords = [
            "u:s@a": Password("s", source: .given),
            "u@a?password-file=\(path)": Password("secret", source: .file(path)),
            "u@a?password-env=SECRET": Password("from it", source: .variable("SECRET")),
            "u@a": Password("p", source: .fallback("USUAL")),
        ]
        for (url, password) in passwords {
            let configuration = try Configuration.read("zookeeper://" + url, usual: "p")
            #expect(configuration.credentials == ZooKeeperCredentials(user: "u", secret: password))
            #expect(configuration.hasWrittenPassword == (url == "u:s@a"))
        }
        withExtendedLifetime(folder) {}
    }

    @Test(arguments: ["p", nil])
    func `The usual variable says nothing about servers whose URL names no user`(_ usual: String?) throws {
        let configuration = try Configuration.read("zookeeper://a", usual: usual)
        #expect(configuration.credentials == nil && !configuration.hasWrittenPassword)
    }

    @Test func `The error for a user without a password says where it can be`() {
        let error = #expect(throws: LockError.self) { try Configuration.read("zookeeper://u@a", usual: "") }
        #expect(error?.description.contains("or set USUAL") == true)
    }

    /// What is around a password, right and wrong.
    static let shapes = [
        "zookeeper://user:_@host", "zookeeper://user:_@host:1,b/app?recipe=both", "zookeepers://user:_@a,b",
        "zookeeper://:_@host", "zookeeper://user:_", "zookeeper://:_", "zookeeper://_", "zookeeper://_@host",
        "zookeeper:user:_@host", "zookeeper:/user:_@host", "_", "_@host", "user:_@host", "zookeeper://user:_@",
        "zookeeper://user:_@host:x", "zookeeper://user:_@host/a//b", "zookeeper://user:_@host/zookeeper",
        "zookeeper://user:_@host?x=1", "zookeeper://user:_@host?timeout=x", "zookeeper://user:_@ho st",
        "zookeeper://user:_@a,b:x", "zookeeper://user:_@a,user:_@b", "zookeeper://user:_@host?recipe=",
        "zookeeper://user:_@host?acl=creator&ca=x", "zookeeper://user:_@host?password-env=NONE",
        "zookeeper://u u:_@host", "zookeeper://%zz:_@host", "zookeeper://[user:_@host", "zookeeper://user:_@host#x",
        "http://user:_@host",
    ]

    @Test(arguments: 0..<UInt64(sized(2, soak: 10)))
    func `Nothing that is said or shown has the password in it`(_ chunk: UInt64) async {
        await Configuration.expectHiddenPasswords(in: Self.shapes, seed: chunk)
    }
}
