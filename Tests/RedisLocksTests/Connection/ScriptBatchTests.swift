import DistributedLocks
import NIOCore
import NetworkSupport
import TestSupport
import Testing

@testable import RedisLocks

@Suite struct ScriptBatchTests {
    private let results = Shared<[Int: Result<RESPValue, RequestFailure>]>([:])

    /// A request with two keys and one argument; without a script it is not fit for a batch.
    private func request(_ lock: Int, _ script: String? = "a", slot: Int = 0) -> PendingRequest {
        let now = LeaseClock.continuous.now
        return PendingRequest(
            [RedisCommand("EVALSHA", "sha", "2", "k\(lock)", "l\r\n\(lock)", String(repeating: "v", count: 10 + lock))],
            deadline: now,
            sent: now,
            fitness: script.map { ScriptBatch.Fitness(script: $0, keys: 2, slot: slot, lock: lock) },
            onEnd: { [results] result in results.withLock { $0[lock] = result } }
        )
    }

    /// The places of the requests in each batch.
    private func places(_ requests: [PendingRequest]) -> [[Int]] {
        ScriptBatch.batches(of: requests[...]).map { batch in
            batch.requests.compactMap { request in requests.firstIndex { $0 === request } }
        }
    }

    @Test func `Requests for one script and one slot go together`() {
        let requests = [request(0), request(1, "b"), request(2, slot: 7), request(3), request(4, "b")]
        #expect(places(requests) == [[0, 3], [1, 4], [2]])
    }

    @Test func `No request overtakes one that stands alone, or one for the same lock`() {
        #expect(places([request(0), request(1, nil), request(2), request(3)]) == [[0], [1], [2, 3]])
        #expect(places([request(0), request(1), request(0), request(2), request(1)]) == [[0, 1], [2, 3, 4]])
    }

    @Test func `A batch is bounded`() {
        #expect(places((0..<70).map { request($0) }).map(\.count) == [32, 32, 6])
    }

    @Test func `The command has the keys of all requests, and then their arguments`() throws {
        let batch = try #require(ScriptBatch.batches(of: [request(0), request(1)]).first)
        var (sent, expected) = (ByteBuffer(), ByteBuffer())
        for command in batch.commands { command.write(into: &sent) }
        RedisCommand("EVALSHA", "sha", "4", "k0", "l\r\n0", "k1", "l\r\n1", "vvvvvvvvvv", "vvvvvvvvvvv").write(
            into: &expected
        )
        #expect(sent == expected)
    }

    @Test func `Each request gets its own answer, and one that was cancelled or has met an error spoils no other`()
        throws
    {
        let batch = try #require(ScriptBatch.batches(of: (0..<4).map { request($0) }[...]).first)
        batch.requests[0].fail(.cancelled)
        batch.deliver(.array([.integer(5), .integer(6), .null, .integer(8)]))
        let results = results.withLock { $0 }
        #expect(
            [results[0], results[1], results[3]] == [
                .failure(.cancelled), .success(.integer(6)), .success(.integer(8)),
            ]
        )
        #expect(isUnanswered(results[2]))
    }

    @Test(arguments: [
        ("MOVED 1 a:1", true), ("NOSCRIPT no", true), ("BUSY now", true), ("NOPERM key", false), ("ERR x", false),
    ])
    func `Only an error that holds for all requests is passed on`(_ text: String, _ isPassedOn: Bool) throws {
        let reply = RESPValue.error(RESPError(text: text))
        try #require(ScriptBatch.batches(of: [request(0), request(1)]).first).deliver(reply)
        for lock in 0..<2 {
            let result = results.withLock { $0[lock] }
            #expect(isPassedOn ? result == .success(reply) : isUnanswered(result))
        }
    }

    @Test func `A reply with too few answers answers no request`() throws {
        try #require(ScriptBatch.batches(of: [request(0), request(1)]).first).deliver(.array([.integer(1)]))
        #expect(results.withLock { [$0[0], $0[1]] }.allSatisfy(isUnanswered))
    }

    private func isUnanswered(_ result: Result<RESPValue, RequestFailure>?) -> Bool {
        if case .failure(.unanswered) = result { true } else { false }
    }
}
