import Dispatch
import DistributedLocks
import Synchronization
import SystemCLibrary

/// Holds and waits for the locks of a service. Times are nanoseconds of the machine's monotonic clock; TTL and TIMEOUT
/// are milliseconds.
///
/// ```
/// acquire KEY NAME [TTL [TIMEOUT]]  queued KEY TIME, granted KEY TOKEN TIME, failed KEY ERROR
/// work KEY                          worked KEY TIME every few milliseconds while the lease is not lost,
///                                   then lost KEY TIME REASON
/// release KEY                       released KEY RESULT
/// crowd COUNT NAME TTL              queued KEY TIME for each; KEY is crowd-0, crowd-1 …
/// hold COUNT                        takes so many locks, named lock-0, lock-1 …; held COUNT
/// check                             how many of those it still has; has COUNT
/// release                           gives all of those back; released COUNT
/// run COMMAND                       the output of a shell command that is started as any program starts one; ran STATUS
/// ```
final class LeaseProbe: Sendable {
    let locks: LockService
    private let leases = Mutex<[String: Lease]>([:])
    private let held = Mutex<[Lease]>([])

    init(_ locks: LockService) {
        self.locks = locks
    }

    func obey(_ words: [String]) async {
        switch words.first {
        case "acquire" where words.count >= 3:
            let times = words.dropFirst(3).map { Duration.milliseconds(Int64($0) ?? 0) }
            acquire(words[1], words[2], times.first, times.dropFirst().first)
        case "crowd" where words.count == 4:
            let ttl = Duration.milliseconds(Int64(words[3]) ?? 0)
            for number in 0..<(Int(words[1]) ?? 0) { acquire("crowd-\(number)", words[2], ttl, nil) }
        case "work" where words.count == 2: work(words[1])
        case "release" where words.count == 2:
            guard let lease = leases.withLock({ $0.removeValue(forKey: words[1]) }) else { return }
            Output.say("released \(words[1]) \(await lease.release())")
        case "hold" where words.count == 2: await hold(Int(words[1]) ?? 0)
        case "check": Output.say("has \(held.withLock { $0.count { $0.state == .held } })")
        case "release": Output.say("released \(await releaseHeld())")
        case "run": Output.say("ran \(system(words.dropFirst().joined(separator: " ")))")
        default: Output.say("what?")
        }
    }

    /// The present, by the clock that tests can read as well.
    private static var now: Int { Int(DispatchTime.now().uptimeNanoseconds) }

    private func acquire(_ key: String, _ name: String, _ ttl: Duration?, _ timeout: Duration?) {
        Task { [self] in
            do {
                let lock = try ttl.map { try locks.lock(name, options: LockOptions(ttl: $0)) } ?? locks.lock(name)
                let lease = try await lock.acquire(timeout: timeout) { _ in Output.say("queued \(key) \(Self.now)") }
                leases.withLock { $0[key] = lease }
                Output.say("granted \(key) \(lease.fencingToken.rawValue) \(Self.now)")
            } catch {
                Output.say("failed \(key) \(error)")
            }
        }
    }

    /// Does what must not be done without the lock, again and again. The time is taken before the lease is looked at.
    private func work(_ key: String) {
        guard let lease = leases.withLock({ $0[key] }) else { return Output.say("what?") }
        Task { [locks] in
            while true {
                let time = Self.now
                switch lease.state {
                case .held, .unconfirmed: break
                case .released: return Output.say("lost \(key) \(time) released")
                case .lost(let reason): return Output.say("lost \(key) \(time) \(reason)")
                }
                Output.say("worked \(key) \(time)")
                guard (try? await locks.clock.sleep(for: .milliseconds(2))) != nil else { return }
            }
        }
    }

    /// A hundred at a time.
    private func hold(_ count: Int) async {
        await withTaskGroup(of: Void.self) { group in
            for number in 0..<count {
                if number >= 100 { await group.next() }
                group.addTask { [self] in
                    do {
                        let lease = try await locks.lock("lock-\(number)").acquire()
                        held.withLock { $0.append(lease) }
                    } catch {
                        Output.say("failed lock-\(number) \(error)")
                    }
                }
            }
        }
        Output.say("held \(held.withLock(\.count))")
    }

    private func releaseHeld() async -> Int {
        let leases = held.withLock { leases in
            defer { leases = [] }
            return leases
        }
        return await withTaskGroup(of: Bool.self) { group in
            var released = 0
            for (number, lease) in leases.enumerated() {
                // Each release has its own timeout, which must not pass while it waits behind all others.
                if number >= 100, await group.next() == true { released += 1 }
                group.addTask { await lease.release() == .released }
            }
            return await group.reduce(released) { $0 + ($1 ? 1 : 0) }
        }
    }
}
