import Dispatch
import DistributedLocks
import DistributedLocksTesting
import Synchronization

/// Asks for locks, holds them and gives them back, at random, until it gets an order to stop; and records what its
/// users saw. Times are nanoseconds of the machine's monotonic clock.
///
/// ```
/// asked ID NAME MODE WAIT TIME   MODE is x, s or p2, and WAIT none, limited or unlimited
/// granted ID TOKEN TIME          the lease was valid at this time
/// valid ID TIME                  it still was
/// downgrading ID TIME            the writer is about to go on as a reader
/// upgraded ID TOKEN TIME         the reader is the writer now
/// lost ID TIME REASON            it is not any more
/// releasing ID TIME              it was valid for the last time, and is given back
/// released ID TIME RESULT
/// denied ID TIME REASON
/// workload JSON                  an event of the ``WorkloadProbe``
/// finished                       all requests have ended, and the store is closed
/// ```
///
/// A time is taken before the lease is looked at: if the lease is valid then, it was valid at that time.
final class ChaosProbe: Sendable {
    private let locks: LockService
    private let names: [(name: String, mode: LockMode)]
    private let isStopping = Atomic(false)
    private let lastID = Atomic(0)

    /// Makes one that has no users yet.
    ///
    /// - Parameters:
    ///   - locks: The service.
    ///   - names: Each with the mode in which most users want it: `job=x,table=s,gpu=p2`.
    init(_ locks: LockService, names: String) {
        self.locks = locks
        self.names = names.split(separator: ",").compactMap { entry in
            guard let sign = entry.lastIndex(of: "="), let mode = LockMode(word: entry[entry.index(after: sign)...])
            else { return nil }
            return (String(entry[..<sign]), mode)
        }
    }

    /// Runs so many users until ``stop()``.
    func run(users: Int, seed: UInt64) async {
        var random = SeededGenerator(seed: seed)
        await withTaskGroup { group in
            for _ in 0..<users {
                var random = SeededGenerator(seed: random.next())
                group.addTask { await self.use(&random) }
            }
        }
        await locks.close()
    }

    /// Lets all users end what they have begun.
    func stop() { isStopping.store(true, ordering: .relaxed) }

    private static var now: Int { Int(DispatchTime.now().uptimeNanoseconds) }

    private func use(_ random: inout SeededGenerator) async {
        while !isStopping.load(ordering: .relaxed) {
            await request(&random)
            await rest(.milliseconds(Int.random(in: 0...20, using: &random)))
        }
    }

    private func rest(_ duration: Duration) async { try? await locks.clock.sleep(for: duration) }

    private func request(_ random: inout SeededGenerator) async {
        let (name, usual) = names[Int.random(in: 0..<names.count, using: &random)]
        let mode = usual == .shared && Int.random(in: 0..<4, using: &random) == 0 ? .exclusive : usual
        let kind = Int.random(in: 0..<10, using: &random)
        let waitLimit = Duration.milliseconds(Int.random(in: 1...1_500, using: &random))
        // Some hold a lock for so long that it has to be renewed.
        let longest = Int.random(in: 0..<30, using: &random) == 0 ? 1_500 : 10
        let hold = Duration.milliseconds(Int.random(in: 0...longest, using: &random))
        let id = lastID.wrappingAdd(1, ordering: .relaxed).newValue
        let task = Task { [locks] () throws -> Lease? in
            let lock =
                switch mode {
                case .exclusive: try locks.lock(name)
                case .shared: try locks.readWriteLock(name).read
                case .permit(let limit): try locks.semaphore(name, permits: limit).permit
                }
            return switch kind {
            case 0...2: try await lock.tryAcquire()
            case 3...5: try await lock.acquire(timeout: waitLimit)
            default: try await lock.acquire()
            }
        }
        let wait = kind < 3 ? "none" : kind < 6 ? "limited" : "unlimited"
        Output.say("asked \(id) \(name) \(mode.word) \(wait) \(Self.now)")
        if kind == 9 {
            await rest(waitLimit)
            task.cancel()
        }
        do {
            guard let lease = try await task.value else { return Output.say("denied \(id) \(Self.now) busy") }
            await use(lease, id, for: hold, changesMode: usual == .shared && id.isMultiple(of: 2))
        } catch {
            Output.say("denied \(id) \(Self.now) \(error)")
            // A store that cannot be reached is not asked all the time.
            await rest(.milliseconds(50))
        }
    }

    private func use(
        _ lease: Lease,
        _ id: Int,
        for hold: Duration,
        changesMode: Bool
    ) async {
        let start = Self.now
        guard lease.state.isValid else {
            await lease.release()
            return Output.say("denied \(id) \(start) the lease is \(lease.state)")
        }
        Output.say("granted \(id) \(lease.fencingToken) \(start)")
        if changesMode { await changeMode(of: lease, id) }
        let end = locks.clock.now.advanced(by: hold)
        while true {
            let time = Self.now
            guard lease.state.isValid else {
                Output.say("lost \(id) \(time) \(lease.state)")
                await lease.release()
                return
            }
            guard locks.clock.now < end else {
                Output.say("releasing \(id) \(time)")
                break
            }
            Output.say("valid \(id) \(time)")
            await rest(.milliseconds(3))
        }
        let result = await lease.release()
        Output.say("released \(id) \(Self.now) \(result)")
    }
    /// Has a writer go on as a reader, or a reader as the writer if it is the only holder. What becomes of the lease is
    /// seen afterwards.
    private func changeMode(of lease: Lease, _ id: Int) async {
        do {
            guard lease.mode == .shared else {
                Output.say("downgrading \(id) \(Self.now)")
                return try await lease.downgrade()
            }
            guard try await lease.tryUpgrade() else { return }
            let time = Self.now
            if lease.state.isValid { Output.say("upgraded \(id) \(lease.fencingToken) \(time)") }
        } catch {}
    }
}
