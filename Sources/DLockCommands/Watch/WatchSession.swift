import DistributedLocks

/// One `dlock watch`: reads the store again and again, and shows the changes.
struct WatchSession: Sendable {
    /// Opens the store; `nil` as long as it is a folder that does not exist.
    let open: @Sendable () throws -> LockService?
    /// The name to watch; all of them if `nil`.
    let name: LockName?
    let interval: Duration
    let isJSON: Bool
    /// The session ends after this many changes; never if `nil`.
    let changes: Int?
    var clock = LeaseClock.continuous
    let screen = WatchScreen()

    /// Watches until the task is cancelled, or until ``changes`` have been shown.
    ///
    /// - Throws: What the first look throws; later ones are repeated until they succeed.
    func run() async throws {
        defer { screen.close() }
        var follower: StatusFollower?
        do {
            try await show(try await look(at: &follower), using: &follower)
        } catch {
            await follower?.service.close()
            throw error
        }
        await follower?.service.close()
    }

    private func show(_ first: [LockStatus], using follower: inout StatusFollower?) async throws {
        var seen: [LockStatus] = []
        var now = first
        var count = 0
        while true {
            if isScreen { screen.show(now) }
            for event in StatusChange.between(seen, now) {
                if !isScreen { Console.line(line(event)) }
                count += 1
                if count == changes { return }
            }
            seen = now
            // The screen shows ages, and a missing folder has no follower.
            let next = clock.now.advanced(by: interval)
            if let follower {
                try await follower.waitForChange(until: next)
            } else {
                try await clock.sleep(until: next)
            }
            now = try await persist(&follower, seen)
        }
    }

    /// Whether a live picture is drawn: not in a pipe, and not while another job has the terminal.
    private var isScreen: Bool {
        !isJSON && Console.outputTerminalIsOurs && Style.terminalUnderstandsEscapes
    }

    private func look(at follower: inout StatusFollower?) async throws -> [LockStatus] {
        if follower == nil, let service = try open() {
            follower = StatusFollower(service, polls: .fixed(interval), throttle: .fixed(interval))
        }
        return try await follower?.statuses(of: .participants(name)) ?? []
    }

    /// Reads the store until it answers. Prints a message when an outage begins, and when it ends.
    private func persist(_ follower: inout StatusFollower?, _ seen: [LockStatus]) async throws -> [LockStatus] {
        let first = max(interval, .milliseconds(500))
        var pauses = PollInterval(first...max(first, .seconds(5)))
        var outage: LockError?
        while true {
            do {
                let now = try await look(at: &follower)
                if outage != nil, !isScreen { Console.error("the store answers again") }
                return now
            } catch let error as LockError where error.mayPass {
                if isScreen {
                    screen.show(seen, outage: error)
                } else if outage == nil {
                    Console.error("\(error); retrying")
                }
                outage = error
            }
            // A client that has lost its session with the servers cannot be used again; a new one is opened.
            await follower?.service.close()
            follower = nil
            try await clock.sleep(for: pauses.next())
        }
    }

    private func line(_ event: StatusChange) -> String {
        let now = WallClock.system.now
        let name = event.name
        if isJSON {
            return JSONValue.object([
                "time": .string(now.description),
                "event": .string(event.kind.rawValue),
                "name": .string(name.text),
                "name_bytes": JSONValue(bytesOf: name),
                "who": JSONValue(event.participant, now: now),
            ]).line
        }
        let participant = printable(event.participant.holder.description)
        let resource = event.participant.resource.map { "\(printable($0)): " } ?? ""
        return "\(now.localLogText) \(printable(name.text)): \(resource)\(event.kind.words) \(participant)"
    }
}

extension LockError {
    /// Whether the same request may succeed later.
    var mayPass: Bool {
        switch self {
        case .invalid, .unsupported: false
        default: true
        }
    }
}
