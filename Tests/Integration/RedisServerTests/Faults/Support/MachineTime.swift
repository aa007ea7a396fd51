import Dispatch
import DistributedLocks
import Foundation
import ServerSupport
import Testing

/// The machine's monotonic clock in microseconds, which all processes share, and what happened when by it.
enum MachineTime {
    /// The present.
    static var now: Int64 { Int64(DispatchTime.now().uptimeNanoseconds / 1_000) }

    /// When the server has issued a token: tokens are times, by the wall clock of this machine.
    static func of(_ token: FencingToken) -> Int64 {
        let wallClock = Int64(Date().timeIntervalSince1970 * 1e6)
        return Int64(token.rawValue) - wallClock + now
    }

    /// When a probe last did something that must not be done without the lock.
    static func ofLastWork(_ probe: ProbeProcess, _ key: String) throws -> Int64 {
        Int64(try #require(probe.lastWork(key)) / 1_000)
    }
}
