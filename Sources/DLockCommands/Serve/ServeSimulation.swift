import DistributedLocks
import Logging
import Synchronization

/// The store of `dlock serve --simulate`, for the test kits of the clients: a memory store whose date stands still until
/// a test moves it, and another client that can take locks.
///
/// The date decides only the periods of jobs. Leases and timeouts go by the real clock.
final class ServeSimulation: Sendable {
    private final class Date: Sendable {
        let microseconds: Atomic<Int64>

        init(_ time: UnixTime) { microseconds = Atomic(time.microseconds) }
    }

    private static let holder = Holder(label: "simulated holder")
    /// The years 1970 to 9999, which the clients' dates can show.
    private static let dates: Range<Int64> = 0..<253_402_300_800_000_000

    private let store: MemoryStore
    private let wallClock: WallClock
    private let date: Date
    private let rival: LockService
    private let rivalLeases = Mutex<[LockName: Lease]>([:])

    init(clock: LeaseClock) {
        let date = Date(clock.wallClock.now)
        self.date = date
        wallClock = WallClock { UnixTime(microseconds: date.microseconds.load(ordering: .sequentiallyConsistent)) }
        store = MemoryStore(clock: clock, wallClock: wallClock)
        var configuration = LockConfiguration()
        configuration.logger = .silent
        configuration.holder = Self.holder
        configuration.wallClock = wallClock
        rival = LockService(store, configuration: configuration)
    }

    /// The store, with a service for the client under test.
    func open(_ configure: (inout LockConfiguration) -> Void) -> OpenedStore {
        var configuration = LockConfiguration()
        configuration.logger = .silent
        configuration.wallClock = wallClock
        configure(&configuration)
        let service = LockService(store, configuration: configuration)
        return OpenedStore(store: store, service: service, pinnedURL: "memory:", storeForRelease: nil)
    }

    func perform(_ request: SimulationRequest) async throws {
        switch request {
        case .setDate(let time):
            try setDate(time.microseconds)
        case .advanceDate(let step):
            try setDate(wallClock.now.microseconds + Int64(step.attoseconds / 1_000_000_000_000))
        case .busy(let name):
            do {
                let lease = try await rival.lock(name).acquire(timeout: .zero)
                rivalLeases.withLock { $0[name] = lease }
            } catch LockError.busy {
                throw LockError.invalid("\"\(name)\" cannot be made busy, since it is held already")
            }
        case .free(let name):
            await rivalLeases.withLock { $0.removeValue(forKey: name) }?.release()
        case .lose(let name):
            guard !isBusy(name), try await !rival.forceRelease(name).isEmpty else {
                throw LockError.invalid("\"\(name)\" cannot be lost, since this program does not hold it")
            }
        }
    }

    /// Ends a request for a lock that a test has made busy as its timeout would, so that the test need not wait.
    func checkNotBusy(_ names: [LockName], timeout: Duration?) throws(LockError) {
        guard let name = names.first(where: isBusy) else { return }
        let contention = Contention(holders: [Self.holder])
        throw timeout == .zero ? .busy(name, contention) : .timedOut(name, after: timeout ?? .zero, contention)
    }

    private func isBusy(_ name: LockName) -> Bool { rivalLeases.withLock { $0[name] != nil } }

    private func setDate(_ microseconds: Int64) throws(LockError) {
        guard Self.dates.contains(microseconds) else { throw .invalid("a simulated date lies between 1970 and 9999") }
        date.microseconds.store(microseconds, ordering: .sequentiallyConsistent)
    }
}
