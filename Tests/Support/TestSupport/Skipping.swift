package import DistributedLocksTesting
import Foundation
import Testing

/// Skips the current test, or its current case, because this machine lacks something.
///
/// Swift Testing prints nothing for a cancelled case, so this prints a line that `scripts/test` counts.
/// Swift 6.2 cannot cancel a test, so there it fails.
package func skipTest(_ reason: String) throws -> Never {
    report("➜ Skipped: \(reason)")
    #if compiler(>=6.3)
        try Test.cancel()
    #else
        throw MissingRequirement(description: reason)
    #endif
}

#if compiler(<6.3)
    private struct MissingRequirement: Error, CustomStringConvertible {
        let description: String
    }
#endif

extension ConformanceOutcome {
    /// Cancels the current case if the check does not apply to the store. With Swift 6.2 that case passes.
    package func cancelTestIfSkipped() throws {
        #if compiler(>=6.3)
            if case .skipped(let reason) = self { try Test.cancel("\(reason)") }
        #endif
    }
}

private func report(_ line: String) {
    FileHandle.standardError.write(Data("\n\(line)\n".utf8))
}
