import DistributedLocks
import DistributedLocksTesting
import Foundation
import TestSupport
import Testing

@Suite struct FileStoreConformanceTests {
    private static let hangUpReports = Set([FileStoreConfiguration(directory: "").kernelReportsHangUp, false])

    @Test(arguments: StoreConformance.checks, hangUpReports)
    func `The file store conforms`(_ check: ConformanceCheck, kernelReportsHangUp: Bool) async throws {
        let directory = FileManager.default.temporaryDirectory.appendingPathComponent("dlock-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: directory) }
        var fixture = StoreFixture {
            var configuration = FileStoreConfiguration(directory: directory)
            configuration.kernelReportsHangUp = kernelReportsHangUp
            configuration.kernelReportsChanges = kernelReportsHangUp
            return try FileStore(configuration)
        }
        fixture.limit = waitTimeout
        let outcome = try await check.run(on: fixture)
        try outcome.cancelTestIfSkipped()
    }
}
