@testable import DLockCommands
@testable import DistributedLocks

extension FuzzTarget {
    /// The input of `dlock serve`.
    static let serve = FuzzTarget(name: "serve") { bytes in
        let input = bytes + [UInt8(ascii: "\n")]
        var whole = LineSplitter(limit: 400)
        var bytewise = whole
        let lines = whole.split(input[...])
        try require(input.flatMap { bytewise.split([$0]) } == lines, "lines do not depend on the size of reads")
        for line in lines {
            switch ServeRequest(line) {
            case .acquire(let id, let acquire):
                try require(ServeLimits.ids.contains(id), "an id is within its limits")
                try require(acquire.clock.isFinite, "a clock is a number")
                var request = acquire.request
                // The library checks these later.
                request.label = nil
                request.pool = PoolArguments()
                try require((try? request.validate()) != nil, "the command line would take the same request")
            case .once(let id, let once):
                try require(ServeLimits.ids.contains(id), "an id is within its limits")
                try checkPeriods(of: once)
            case .lead(let id, _), .status(let id, _), .connect(let id, _):
                try require(ServeLimits.ids.contains(id), "an id is within its limits")
            case .bad(_, let message):
                let answer = ServeEvent.error(ServeFailure(LockError.invalid(message))).line
                try require(answer.utf8.count { $0 < 0x20 } == 1, "an error is one line without control characters")
                _ = try JSONReader.members(of: Array(answer.utf8.dropLast()))
            case .release, .clock, nil:
                break
            }
        }
    }

    private static func checkPeriods(of once: OnceRequest) throws {
        // A zone would be read from the disk.
        guard case .periods = once.slots, let schedule = try? once.makeSchedule() else { return }
        let now = UnixTime(microseconds: 1_800_000_000_000_000)
        let period = schedule.period(at: now)
        try require(period.map { $0.start < $0.end && now < $0.end } == true, "a period has not ended")
    }
}
