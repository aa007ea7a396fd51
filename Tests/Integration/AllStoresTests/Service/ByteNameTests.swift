import DistributedLocks
import LockStores
import TestSupport
import Testing

@testable import ServerSupport

/// Names that are not UTF-8.
@Suite(.timeLimit(.minutes(10))) struct ByteNameTests {
    @Test(arguments: TestedStore.allCases)
    func `Names of any bytes are different locks, and come back as they are`(_ store: TestedStore) async throws {
        let texts: [[UInt8]] = [[0xFF], [0xFE], Array("%FF".utf8), [0xEF, 0xBF, 0xBD], [0x61, 0xC3], [0x2F, 0xFF]]
        let names = try texts.map { try LockName(bytes: $0) }
        try await store.withURL(.patient) { url in
            try await closing(all: [try LockService(url: url), try LockService(url: url)]) { services in
                var leases: [Lease] = []
                for name in names { leases.append(try await services[0].lock(name).acquire(timeout: waitTimeout)) }
                #expect(try await services[1].list().map(\.name.bytes) == names.sorted().map(\.bytes))
                for name in names {
                    #expect(try await services[1].lock(name).tryAcquire() == nil)
                    #expect(try await services[1].status(of: name).holders.count == 1)
                }
                for lease in leases { #expect(await lease.release() == .released) }
            }
        }
    }
}
