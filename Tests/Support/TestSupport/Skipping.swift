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
    /// Cancels the current case if the check did not run to its end. Most often it does not apply to the store; one
    /// that had no result on a busy machine is reported.
    package func cancelTestIfSkipped() throws {
        guard case .skipped(let reason) = self else { return }
        if reason.hasPrefix("this machine") { report("➜ No result: \(reason)") }
        try Test.cancel("\(reason)")
    }
}

private func report(_ line: String) {
    FileHandle.standardError.write(Data("\n\(line)\n".utf8))
}
