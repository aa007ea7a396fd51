import DistributedLocks
import Foundation
import NIOCore
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks

/// How the PostgreSQL client decodes replies and batches calls. Malformed or oversized input must be refused, both in
/// wire messages (a type byte, a length of four bytes, a body) and in the text that the store's SQL returns. A batch
/// has at most 64 calls, and a busy lock must not hold up renewals or other locks.
@Suite struct ReplyTests {
    @Test(arguments: [
        "D\u{5}\0\0\0", "E\0\u{20}\0\0", "Z\0\0\0\u{3}", "?\0\0\0\u{4}", "D\0\0\0\u{A}\0\u{1}\0\0\0\u{1}", "HTTP/1.1",
    ])
    func `An oversized or malformed server message is refused at once`(_ bytes: String) {
        var decoder = BackendDecoder()
        decoder.append(ByteBuffer(string: bytes))
        #expect(throws: ConnectionFailure.self) { try decoder.next() }
    }

    @Test func `A notification inside a reply is delivered after it`() throws {
        var replies = ReplyAssembler()
        let messages: [BackendMessage] = [
            .notification("early"), .progress, .row(["queued"]), .notification("late"), .ready,
        ]
        let events = try messages.flatMap { try replies.received($0) }
        #expect(events == [.notification("early"), .reply(.success([["queued"]])), .notification("late")])
    }

    @Test func `A reply with too many rows is refused`() {
        var replies = ReplyAssembler()
        #expect(throws: ConnectionFailure.self) { for _ in 0...1_000 { _ = try replies.received(.row([])) } }
    }

    @Test(arguments: [
        "", "granted", "granted -1", "queued 1 2", "places 1 x", "status a,b", "list zz", "note 1 a", "later",
    ])
    func `A malformed answer to a lock request is an error`(_ line: String) {
        #expect(throws: MalformedAnswer.self) { try Answer(line[...]) }
    }

    @Test(arguments: ["places 1", "list"])
    func `An answer with too many entries is refused`(_ start: String) {
        let line = start + String(repeating: " 61", count: WordReader.maximumCount + 1)
        #expect(throws: MalformedAnswer.self) { try Answer(line[...]) }
    }

    @Test func `Batches put renewals first, send a large request alone, and skip cancelled calls`() {
        var queue = CallQueue()
        let operations: [Request.Operation] =
            [.acquire, .note, .status, .renew] + Array(repeating: .release, count: 65)
        let calls = operations.map { Call(Request($0), until: .fixed(.init(offset: .zero)), silenceLimit: .zero) }
        for call in calls { _ = queue.add(call) }
        calls[1].fail(RequestFailure.cancelled)
        let batches = (0..<5).map { _ in queue.nextBatch().map { $0.request.operation } }
        #expect(batches == [[.renew, .acquire], [.status], Array(repeating: .release, count: 64), [.release], []])
    }

    @Test func `A batch serves lock names round-robin, and keeps the order of each name's calls`() throws {
        var queue = CallQueue()
        let calls = try (Array(repeating: "busy", count: 200) + ["other"]).map {
            Call(Request(.acquire, try LockName($0)), until: .fixed(.init(offset: .zero)), silenceLimit: .zero)
        }
        for call in calls { _ = queue.add(call) }
        #expect(queue.nextBatch().map { call in calls.firstIndex { $0 === call } } == [0, 200] + (1...62).map { $0 })
    }
}
