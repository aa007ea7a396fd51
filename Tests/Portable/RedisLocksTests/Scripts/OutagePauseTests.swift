import DistributedLocks
import Testing

@testable import RedisLocks

@Suite struct OutagePauseTests {
    @Test func `The Lua scripts pause a queue for as long after an outage as the Swift code expects`() {
        let declaration = /local pause, pause_length = '\w+', (\d+)\n/
        let milliseconds = Script.all.flatMap { $0.source.matches(of: declaration) }.compactMap { Int($0.1) }

        #expect(Set(milliseconds.map { Duration.milliseconds($0) }) == [OutagePause.length])
    }
}
