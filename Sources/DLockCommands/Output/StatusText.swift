import DistributedLocks

/// The state of a lock in words, for every command that shows it.
struct StatusText {
    let style: Style
    let now: UnixTime

    /// A line for the name, and one for each holder and waiter.
    func lines(_ status: LockStatus) -> [String] {
        let name =
            style.bold(printable(status.name.text)) + (status.server.map { style.dim(" (on \(printable($0)))") } ?? "")
        guard !status.isIdle else { return ["\(name): \(style.green("free"))"] }
        let holders = status.holders.map { "  \(style.yellow("held by")) \(participant($0, holder($0.holder)))" }
        let waiters = status.waiters.enumerated().map { place, waiter in
            let text = participant(waiter, self.waiter(waiter.holder))
            return "  \(style.dim("waiting:")) \(text), \(place == 0 ? "next" : "\(place) ahead")"
        }
        return ["\(name): \(headline(status))"] + holders + waiters
    }

    /// The last run of work that runs once in a slot:
    /// `last run for v42, by web-3 (pid 8123) at 2026-12-22 14:05; exit code 0 after 75 s`.
    func line(_ run: OnceRun) -> String {
        "  \(run.isUnderWay ? style.yellow("running") : style.dim("last run")) \(printable(Self.run(run)))"
    }

    /// A run in a slot, to follow a verb: `for v42, by web-3 (pid 8123) at 2026-12-22 14:05; exit code 3 after 75 s`.
    static func run(_ run: OnceRun) -> String {
        let slot =
            switch run.slot {
            case .named(let name): "for \(name)"
            case .period(let start): "for the period from \(start.localText)"
            }
        // Later runs have replaced the data of the process.
        let holder = run.holder == Holder() ? "" : ", by \(run.holder)"
        let time = "\(run.isUnderWay ? "since" : "at") \(run.began.localText)"
        let end =
            if let end = run.end {
                "; exit code \(end.code)" + (end.time.age(of: run.began).map { " after \($0.ageText)" } ?? "")
            } else {
                run.isInterrupted ? "; its exit code is unknown" : ""
            }
        return "\(slot)\(holder) \(time)\(end)"
    }

    /// A holder, and how long it has held the lock: `web-3 (pid 8123) for 12 s`.
    func holder(_ holder: Holder) -> String {
        printable(holder.description) + age(holder.timeHeld(at: now))
    }

    /// A waiter, and how long it has waited: `web-3 (pid 8123) for 12 s`.
    func waiter(_ holder: Holder) -> String {
        printable(holder.description) + age(holder.timeWaited(at: now))
    }

    private func headline(_ status: LockStatus) -> String {
        let held =
            switch status.holders.first?.mode {
            case nil: style.green("free")
            case .exclusive: "locked"
            case .shared: "shared by \(status.holders.count)"
            case .permit(let limit): "\(status.holders.count) of \(limit) permits taken"
            }
        return status.waiters.isEmpty ? held : "\(held), \(status.waiters.count) waiting"
    }

    private func participant(_ participant: LockStatus.Participant, _ text: String) -> String {
        var parts = [text]
        if participant.mode == .shared { parts.append("shared") }
        if let token = participant.token { parts.append("token \(token)") }
        if let remaining = participant.remaining { parts.append("lease ends in \(remaining.ageText)") }
        return parts.joined(separator: ", ")
    }

    private func age(_ duration: Duration?) -> String {
        duration.map { " for \($0.ageText)" } ?? ""
    }
}
