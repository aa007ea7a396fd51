import Foundation

/// How long a test waits for something that must happen. It is well above every timeout of a client, so that a busy
/// machine does not reach it.
///
/// It proves nothing about speed. Whatever would end the wait in a wrong way must take longer, as ``longLease`` does.
package let waitTimeout = Duration.seconds(180)

/// A lease that is not renewed, and does not expire, within ``waitTimeout``.
package let longLease = Duration.seconds(900)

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

/// Polls a condition, and returns whether it held within `limit`. For what must happen, use `waitUntil`.
package func poll(
    for limit: Duration,
    on clock: some Clock<Duration> = ContinuousClock(),
    until condition: () async throws -> Bool
) async throws -> Bool {
    let start = clock.now
    while true {
        // Read before the check, so that a stall is followed by one more check.
        let elapsed = start.duration(to: clock.now)
        if try await condition() { return true }
        guard elapsed < limit else { return false }
        try await clock.sleep(for: pollInterval(after: elapsed))
    }
}

/// Waits until a condition holds, for at most ``waitTimeout``. It may miss a state that lasts less than 100 ms.
///
/// - Parameters:
///   - what: What is waited for, for the message.
///   - clock: Measures the timeout.
///   - details: More for the message.
///   - condition: What has to hold.
/// - Throws: ``TimedOut``, what the condition throws, or a cancellation.
package func waitUntil(
    _ what: String,
    on clock: some Clock<Duration> = ContinuousClock(),
    details: () async -> String = { "" },
    _ condition: () async throws -> Bool
) async throws {
    if try await poll(for: waitTimeout, on: clock, until: condition) { return }
    throw TimedOut(what: "\(what) \(await details())")
}

/// As `waitUntil`, for a condition that may throw for a while, as during an outage. A timeout names the last error.
package func retryUntil(
    _ what: String,
    on clock: some Clock<Duration> = ContinuousClock(),
    details: () async -> String = { "" },
    _ condition: () async throws -> Bool
) async throws {
    var lastError = "none"
    try await waitUntil(what, on: clock, details: { "\(await details()); last error: \(lastError)" }) {
        do {
            return try await condition()
        } catch {
            lastError = "\(error)"
            return false
        }
    }
}

/// Calls `operation` until it no longer throws, for at most ``waitTimeout``. A timeout names the last error.
package func waitForSuccess<Value>(
    of what: String,
    details: () async -> String = { "" },
    _ operation: () async throws -> Value
) async throws {
    try await retryUntil(what, details: details) {
        _ = try await operation()
        return true
    }
}

/// Blocks the thread until a condition holds, and returns whether it did in time.
@discardableResult
package func blockUntil(within limit: Duration = waitTimeout, _ condition: () -> Bool) -> Bool {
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
