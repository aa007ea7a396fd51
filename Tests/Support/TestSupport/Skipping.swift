package import DistributedLocksTesting
import Foundation
import Testing

/// Skips the current test, or its current case, because this machine lacks something.
///
/// Swift Testing prints nothing for a cancelled case, so this prints a line that `scripts/test` counts.
package func skipTest(_ reason: String) throws -> Never {
    report("➜ Skipped: \(reason)")
    try Test.cancel()
}

extension ConformanceOutcome {
    /// Cancels the current case if the check does not apply to the store.
    package func cancelTestIfSkipped() throws {
        guard case .skipped(let reason) = self else { return }
        try Test.cancel("\(reason)")
    }
}

private func report(_ line: String) {
    FileHandle.standardError.write(Data("\n\(line)\n".utf8))
}
