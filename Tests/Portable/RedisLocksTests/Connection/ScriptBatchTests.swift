import DistributedLocks
import NIOCore
import NetworkSupport
import TestSupport
import Testing

@testable import RedisLocks

/// How requests for Lua scripts are combined into one call to Redis, and how its reply is divided among them. Batching
/// must keep the order that matters for a lock, and give no request the reply or error of another. The script `.free`
/// acquires and releases uncontended locks, and `.share` does the same for the readers or permits of one lock.
@Suite struct ScriptBatchTests {
    private let results = Shared<[Int: Result<RESPValue, RequestFailure>]>([:])

    /// A request with two keys and one argument, which shows whether it was written as part of a batch.
    private struct Request: ScriptRequest {
        let number: Int
        var script: Script { .status }

        func write(to call: inout ScriptCall) {
            call.keys.append("k\(number)")
            call.arguments.append("\(number) \(call.isBatch)")
            call.keys.append("l\r\n\(number)")
        }

        func read(_ reply: RESPValue) -> Int? { nil }
    }

    /// A request whose result goes to `results[lock]`. `script` is the script for its batch; with `nil` it is sent
    /// alone. `name` limits the batch to one lock, and `isKnown` says that the server has the script cached.
    private func request(
        _ lock: Int,
        _ script: Script? = .free,
        slot: Int = 0,
        only name: String? = nil,
        isKnown: Bool = true
    ) -> PendingRequest {
        let now = LeaseClock.continuous.now
        return PendingRequest(
            call: Request(number: lock),
            isKnown: isKnown,
            batch: script.map { ScriptBatch.Key(script: $0, slot: slot, lock: name.flatMap { try? LockName($0) }) },
            deadline: now,
            sent: now,
            onEnd: { [results] result in results.withLock { $0[lock] = result } }
        )
    }

    private func expectSent(_ requests: [PendingRequest], _ command: RedisCommand) {
        var (sent, expected) = (ByteBuffer(), ByteBuffer())
        for batch in ScriptBatch.batches(of: requests[...]) { batch.write(into: &sent) }
        command.write(into: &expected)
        #expect(sent == expected)
    }

    /// The places of the requests in each batch.
    private func places(_ requests: [PendingRequest]) -> [[Int]] {
        ScriptBatch.batches(of: requests[...]).map { batch in
            batch.requests.compactMap { request in requests.firstIndex { $0 === request } }
        }
    }

    @Test func `Requests for the same script and hash slot share a batch`() {
        let requests = [request(0), request(1, .note), request(2, slot: 7), request(3), request(4, .note)]
        #expect(places(requests) == [[0, 3], [1, 4], [2]])
    }

    @Test func `Batching moves no request ahead of one that cannot be batched`() {
        #expect(places([request(0), request(1, nil), request(2), request(3)]) == [[0], [1], [2, 3]])
    }

    @Test func `Readers are batched by lock, and keep their order with writers`() {
        let names = [nil, "a", "b", "a", nil, nil, "a"]
        let requests = names.map { request(0, $0 == nil ? .free : .share, only: $0) }
        #expect(places(requests) == [[0], [1, 3], [2], [4, 5], [6]])
    }

    @Test func `A batch has at most 32 requests`() {
        #expect(places((0..<70).map { request($0) }).map(\.count) == [32, 32, 6])
    }

    @Test func `A batch's command has the keys of all requests, and then their arguments`() {
        expectSent(
            [request(0), request(1)],
            RedisCommand("EVALSHA", Script.free.sha1, "4", "k0", "l\r\n0", "k1", "l\r\n1", "0 true", "1 true")
        )
    }

    @Test func `A batch of one request calls the script of that request`() {
        expectSent([request(0)], RedisCommand("EVALSHA", Script.status.sha1, "2", "k0", "l\r\n0", "0 false"))
    }

    @Test func `A batch has the text of its script if one request has met NOSCRIPT`() {
        expectSent(
            [request(0), request(1, isKnown: false)],
            RedisCommand("EVAL", Script.free.source, "4", "k0", "l\r\n0", "k1", "l\r\n1", "0 true", "1 true")
        )
    }

    @Test func `Each request of a batch gets its own reply, even if another one was cancelled`() throws {
        let batch = try #require(ScriptBatch.batches(of: (0..<3).map { request($0) }[...]).first)
        batch.requests[0].fail(.cancelled)
        batch.deliver(.array([.integer(5), .integer(6), .integer(8)]))
        #expect(
            results.withLock { $0 } == [0: .failure(.cancelled), 1: .success(.integer(6)), 2: .success(.integer(8))]
        )
    }

    @Test func `A single integer reply answers all requests of a batch`() throws {
        try #require(ScriptBatch.batches(of: [request(0), request(1)]).first).deliver(.integer(7))
        #expect(results.withLock { $0 } == [0: .success(.integer(7)), 1: .success(.integer(7))])
    }

    @Test(arguments: [
        ("MOVED 1 a:1", true), ("NOSCRIPT no", true), ("BUSY now", true), ("NOPERM key", false), ("ERR x", false),
    ])
    func `A batch's error is passed on only if it holds for all requests`(_ text: String, _ isPassedOn: Bool) throws {
        let reply = RESPValue.error(RESPError(text: text))
        try #require(ScriptBatch.batches(of: [request(0), request(1)]).first).deliver(reply)
        for lock in 0..<2 {
            let result = results.withLock { $0[lock] }
            #expect(isPassedOn ? result == .success(reply) : isUnanswered(result))
        }
    }

    @Test func `A reply with too few elements leaves all requests of the batch unanswered`() throws {
        try #require(ScriptBatch.batches(of: [request(0), request(1)]).first).deliver(.array([.integer(1)]))
        #expect(results.withLock { [$0[0], $0[1]] }.allSatisfy(isUnanswered))
    }

    private func isUnanswered(_ result: Result<RESPValue, RequestFailure>?) -> Bool {
        if case .failure(.unanswered) = result { true } else { false }
    }

    @Test func `The text of a script is made once, and only for a server that does not know it`() {
        let made = Shared(0)
        let script = Script(name: "one", sha1: "0") {
            made.withLock { $0 += 1 }
            return "return 1"
        }
        var buffer = ByteBuffer()
        for (isKnown, expected) in [(true, 0), (false, 1), (false, 1)] {
            ScriptCall(requests: 1, salt: 0).write(into: &buffer, script, isKnown: isKnown)
            #expect(made.withLock { $0 } == expected)
        }
    }
}
