import DistributedLocks
import Testing

@testable import RedisLocks

/// Waiters cannot send heartbeats during an outage, so afterwards a queue pauses to let them return. The Lua scripts
/// have the length of that pause as a literal, in milliseconds, which must agree with `OutagePause.length`.
@Suite struct OutagePauseTests {
    @Test func `The Lua scripts pause a queue for as long after an outage as the Swift code expects`() {
        let declaration = /local pause, pause_length = '\w+', (\d+)\n/
        let milliseconds = Script.all.flatMap { $0.source.matches(of: declaration) }.compactMap { Int($0.1) }

        #expect(Set(milliseconds.map { Duration.milliseconds($0) }) == [OutagePause.length])
    }
}
