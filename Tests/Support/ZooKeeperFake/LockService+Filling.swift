import DistributedLocks
import Logging
import TestSupport

extension LockService {
    /// Makes a service that logs nothing, since each lost lock would log its long name.
    static func quiet(_ store: any LockStore) -> LockService {
        var configuration = LockConfiguration()
        configuration.logger = Logger(label: "quiet") { _ in SwiftLogNoOpLogHandler() }
        return LockService(store, configuration: configuration)
    }

    /// A name whose path has about 3,000 bytes, so that few locks fill a session.
    static func longName(_ number: Int) -> String { "\(number)" + String(repeating: "/", count: 1_000) }

    /// Acquires locks with long names until the session is full.
    func fillSession() async throws -> [Lease] {
        var leases: [Lease] = []
        for number in 1_000..<1_400 {
            do {
                leases.append(try await lock(Self.longName(number)).acquire())
            } catch LockError.storeFailed(_, let reason) where reason.contains("session-bytes") {
                return leases
            }
        }
        throw TestFailure("no lock was refused")
    }
}
