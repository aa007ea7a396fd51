import TestSupport

@testable import ServerSupport

extension PeerProcess {
    /// Waits for the last line of Python's `unittest -v`, "Ran N tests". The timeout restarts with all new output, so
    /// that it limits each test and not the whole run.
    func waitForUnittestSummary() async throws {
        var report = ""
        while !report.contains("\nRan ") {
            let previous = report
            try await waitUntil("the end of a Python test", details: { previous }) { errors != previous }
            report = errors
        }
    }
}
