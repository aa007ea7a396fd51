import DistributedLocks
import Testing

@testable import PostgresLocks

/// Waiters cannot send heartbeats during an outage, so afterwards a queue pauses to let them return. The SQL has the
/// length of that pause as literals, in microseconds, which must agree with `OutagePause.length`.
@Suite struct OutagePauseTests {
    /// Each argument is the SQL before one literal: how long a client counts as back, the end of a new pause, and the
    /// check whether a pause still lasts.
    @Test(arguments: [
        "r.now - (expires - 86400000000) BETWEEN 0 AND ",
        "q.front, 0, 0, r.now + ",
        "w.ttl = 0 AND w.expires - r.now BETWEEN 1 AND ",
    ])
    func `The SQL pauses a queue for as long after an outage as the Swift code expects`(prefix: String) throws {
        let rests = try PostgresSchema().sql.split(separator: prefix).dropFirst()
        let microseconds = rests.compactMap { Int($0.prefix(while: \.isNumber)) }

        #expect(microseconds.map { Duration.microseconds($0) } == [OutagePause.length])
    }
}
