import Foundation

/// Something did not come to pass in time.
package struct TimedOut: Error, CustomStringConvertible {
    package let what: String

    package init(what: String) {
        self.what = what
    }

    package var description: String { "timed out waiting for \(what)" }
}

/// The pause before the next check, after a wait of `elapsed`. It grows from 3 to 100 ms, since a check may open a
/// connection or start a process.
private func pollInterval(after elapsed: Duration) -> Duration {
    min(max(elapsed / 4, .milliseconds(3)), .milliseconds(100))
}

/// Waits until a condition holds. It may miss a state that lasts less than 100 ms.
///
/// - Parameters:
///   - what: What is waited for, for the message.
///   - limit: How long to wait at most.
///   - details: More for the message.
///   - condition: What has to hold.
/// - Throws: ``TimedOut``, what the condition throws, or a cancellation.
package func waitUntil(
    _ what: String,
    within limit: Duration = .seconds(20),
    details: () async -> String = { "" },
    _ condition: () async throws -> Bool
) async throws {
    let clock = ContinuousClock()
    let start = clock.now
    while !(try await condition()) {
        let elapsed = clock.now - start
        guard elapsed < limit else { throw TimedOut(what: "\(what) \(await details())") }
        try await clock.sleep(for: pollInterval(after: elapsed))
    }
}

/// Blocks the thread until a condition holds, and returns whether it did in time.
@discardableResult
package func blockUntil(within limit: Duration, _ condition: () -> Bool) -> Bool {
    let start = ContinuousClock.now
    while !condition() {
        let elapsed = ContinuousClock.now - start
        guard elapsed < limit else { return false }
        Thread.sleep(forTimeInterval: pollInterval(after: elapsed) / .seconds(1))
    }
    return true
}

/// Runs something that blocks, on a thread of its own. A cancellation does not cut it short.
///
/// - Parameter work: What to run.
/// - Returns: Its result.
/// - Throws: What it throws.
package func blocking<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
        Thread.detachNewThread { continuation.resume(with: Result { try work() }) }
    }
}
