import ArgumentParser
import DistributedLocks

/// The options that make the command of `dlock run` a job, which runs once in a period or for a name.
struct JobArguments: Sendable {
    var oncePer: Duration?
    var onceEach: CalendarPeriod?
    var zone: String?
    var slot: String?
    /// The date or time of `--period`.
    var period: String?
    var atLeastOnce = false
    var alreadyDoneExitCode: Int32?
    var waitForEnd = false

    /// Whether the command is a job.
    var isGiven: Bool { !scheduleOptions.isEmpty }

    /// The options that were given of those that make the command run once.
    var scheduleOptions: [String] {
        [oncePer.map { _ in "--once-per" }, onceEach.map { _ in "--once-each" }, slot.map { _ in "--slot" }]
            .compactMap(\.self)
    }

    /// The slots in which the command runs once; `nil` if it runs each time.
    var schedule: OnceSchedule? {
        get throws(LockError) {
            if let slot { return try OnceSchedule(named: slot) }
            if let onceEach { return try OnceSchedule(each: onceEach, zone: zone ?? "UTC") }
            return if let oncePer { try OnceSchedule(every: oncePer) } else { nil }
        }
    }

    /// Reads and writes the marks of the job; `nil` if the command is none. `rerun` is `--rerun`.
    func marker(of lock: DistributedLock, rerun: Bool) throws(LockError) -> OnceMarker? {
        guard let schedule = try schedule else { return nil }
        let repeated = rerun || period != nil ? try schedule.rerun(of: period) : nil
        return try OnceMarker(lock, schedule, atLeastOnce ? .atLeastOnce : .atMostOnce, rerun: repeated)
    }

    /// Refuses options that contradict each other or the request.
    ///
    /// - Throws: `ValidationError`.
    func check(_ request: Request) throws {
        guard scheduleOptions.count <= 1 else {
            throw ValidationError("\(scheduleOptions.prefix(2).joined(separator: " and ")) contradict each other")
        }
        guard zone == nil || onceEach != nil else { throw ValidationError("--zone needs --once-each") }
        guard period == nil || oncePer != nil || onceEach != nil else {
            throw ValidationError("--period needs the job's --once-each or --once-per; --rerun repeats a --slot")
        }
        do {
            _ = try schedule?.rerun(of: period)
            if !isGiven {
                let flags = [(atLeastOnce, RunOption.atLeastOnce), (waitForEnd, .waitForEnd)]
                for (isGiven, flag) in flags where isGiven {
                    throw ValidationError("--\(flag.name) needs --once-each, --once-per or --slot")
                }
                guard !request.rerun || request.sequence.number != nil else {
                    throw ValidationError("--rerun needs --once-each, --once-per or --slot, or else --sequence")
                }
            }
        } catch let error as LockError {
            throw ValidationError(error.description)
        }
        guard !(waitForEnd && request.noWait) else {
            throw ValidationError("--wait-for-end and --no-wait contradict each other")
        }
        guard !(waitForEnd && request.rerun) else {
            throw ValidationError("--wait-for-end and --rerun contradict each other")
        }
        guard !(waitForEnd && period != nil) else {
            throw ValidationError("--wait-for-end and --period contradict each other")
        }
        guard (0...255).contains(alreadyDoneExitCode ?? 0) else {
            throw ValidationError("--already-done-exit-code must be between 0 and 255")
        }
        guard let option = scheduleOptions.first else { return }
        guard request.isExclusive else {
            throw ValidationError("\(option) needs an exclusive lock: remove --shared or --permits")
        }
        guard request.sequence.number == nil else {
            throw ValidationError("--sequence cannot be combined with \(option)")
        }
        guard !request.pool.isGiven else {
            throw ValidationError("--one-of cannot be combined with \(option); use a second dlock run for that")
        }
    }
}
