@testable import DLockCommands
@testable import DistributedLocks

extension FuzzTarget {
    /// The input of `dlock serve`.
    static let serve = FuzzTarget(name: "serve") { bytes in
        let input = bytes + [UInt8(ascii: "\n")]
        var whole = LineSplitter(limit: 400)
        var bytewise = whole
        var lines: [LineSplitter.Line] = []
        var linesOfBytes: [LineSplitter.Line] = []
        whole.split(input[...], into: &lines)
        for byte in input { bytewise.split([byte], into: &linesOfBytes) }
        try require(linesOfBytes == lines, "lines do not depend on the size of reads")
        try checkTurns(of: input)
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
            case .lead(let id, _), .status(let id, _), .history(let id, _), .simulate(let id, _), .connect(let id, _):
                try require(ServeLimits.ids.contains(id), "an id is within its limits")
            case .bad(let id, let message):
                try checkAnswer(id: id ?? 0, ServeFailure(LockError.invalid(message)))
            case .release, .clock, nil:
                break
            }
        }
    }

    /// The event loop and a thread share the input, in reads whose size is the first byte.
    private static func checkTurns(of input: [UInt8]) throws {
        var alone = RequestLines()
        var expected: [String] = []
        alone.receiveAll(adding: input[...]) { expected.append(summary(of: $0)) }

        var shared = RequestLines()
        var received: [String] = []
        let size = Int(input[0]) + 1
        for start in stride(from: 0, to: input.count, by: size) {
            var onLoop: [ServeRequest] = []
            let isDone = shared.receiveQuick(adding: input[start...].prefix(size)) { onLoop.append($0) }
            try require(!onLoop.contains(where: \.readsTimeZone), "the event loop reads no time zone")
            received += onLoop.map(summary)
            if !isDone { shared.receiveAll(adding: []) { received.append(summary(of: $0)) } }
        }
        try require(received == expected, "each request arrives once and in order, whoever reads it")
    }

    private static func summary(of request: ServeRequest) -> String {
        switch request {
        case .acquire(let id, let acquire): "acquire \(id) \(acquire.request.names)"
        case .once(let id, let once): "once \(id) \(once.lock.name)"
        case .lead(let id, let lead): "lead \(id) \(lead.name)"
        case .status(let id, let name): "status \(id) \(name)"
        case .history(let id, let name): "history \(id) \(name)"
        case .connect(let id, _): "connect \(id)"
        case .release(let id, _): "release \(id)"
        case .simulate(let id, let request): "simulate \(id) \(request)"
        case .clock(let seconds): "clock \(seconds)"
        case .bad(_, let message): message
        }
    }

    private static func checkAnswer(id: Int64, _ failure: ServeFailure) throws {
        var bytes: [UInt8] = []
        ServeEvent.ended(id: id, failure).write(to: &bytes)
        try require(bytes.count { $0 < 0x20 } == 1, "an error is one line without control characters")
        let values = try JSONReader.members(of: bytes.dropLast()).map(\.value)
        let expected: [JSONValue] = [.string("ended"), .integer(id), .string("invalid"), .string(failure.message)]
        try require(values == expected, "a client reads what was written")
    }

    private static func checkPeriods(of once: OnceRequest) throws {
        // A zone would be read from the disk.
        guard case .periods = once.slots, let schedule = try? once.makeSchedule() else { return }
        let now = UnixTime(microseconds: 1_800_000_000_000_000)
        let period = schedule.period(at: now)
        try require(period.map { $0.start < $0.end && now < $0.end } == true, "a period has not ended")
    }
}
