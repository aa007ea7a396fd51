import Foundation
import NIOCore
import NetworkTestSupport
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// Recorded frames. Their mutations are in `FuzzTests`.
@Suite struct JuteFuzzTests {
    /// What servers have sent, and what is none, by the names of their files.
    static let corpus = RecordedBytes.corpus(of: .module, suffix: ".jute")

    @Test func `The corpus exists, and decodes the same wherever it is cut`() async {
        #expect(Self.corpus.count >= 20)
        for file in Self.corpus { await file.expectSameWhereverCut { Framing($0) } }
        #expect(Set(Self.corpus.compactMap { Framing($0.bytes).failure }).count >= 3)
    }

    /// One for each form that an answer can have.
    static let operations: [ZooKeeperLocks.Operation] = [
        .create(path: "/a", mode: .ephemeralSequential), .create(path: "/a", mode: .container), .delete(path: "/a"),
        .exists(path: "/a"), .getData(path: "/a"), .getChildren(path: "/a"), .multi([.check(path: "/a")]),
        .getChildrenOfAll(paths: ["/a", "/b"]), .multi(Array(repeating: .delete(path: "/a"), count: 3)),
        .multi(Array(repeating: .delete(path: "/a"), count: 5)),
    ]

    @Test(arguments: operations)
    func `Each form of an answer is understood among the recorded ones`(_ operation: ZooKeeperLocks.Operation) {
        let replies = Self.corpus.flatMap { Framing($0.bytes).frames }.compactMap { frame -> Reply? in
            var reader = JuteReader(ByteBuffer(bytes: frame))
            guard (try? ReplyHeader(from: &reader)) != nil else { return nil }
            return try? Reply(to: operation, from: &reader, below: Chroot("/app"))
        }
        #expect(!replies.isEmpty)
    }

    @Test(arguments: ["connected", "expired"])
    func `Recorded answers to handshakes are understood`(_ name: String) throws {
        let bytes = try #require(Self.corpus.first { $0.name == name + ".jute" }).bytes
        let responses = try Framing(bytes).frames.map { try ConnectResponse(ByteBuffer(bytes: $0)) }
        #expect(Set(responses.map(\.isExpired)) == [name == "expired"])
    }
}
