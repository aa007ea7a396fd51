import DistributedLocks

/// The state of a lock in words, for every command that shows it.
struct StatusText {
    let style: Style
    let now: UnixTime
    /// The width that ``lines(_:)`` have to fit; `nil` for any. Tokens, names and holders give way, so that no number
    /// is cut.
    var columns: Int?

    /// A line for the name, and one for each holder and waiter.
    func lines(_ status: LockStatus) -> [String] {
        let server = status.server.map { " (on \(printable($0)))" } ?? ""
        let state = status.isIdle ? style.green("free") : headline(status)
        let name =
            style.bold(fit(printable(status.name.text), beside: "\(server): \(state)"))
            + (server.isEmpty ? "" : style.dim(server))
        guard !status.isIdle else { return ["\(name): \(state)"] }
        let holders = status.holders.map { holder in
            let resource = holder.resource.map { "\(style.bold(printable($0))): " } ?? ""
            return line("  \(resource)\(style.yellow("held by")) ", holder, heldAge(holder.holder))
        }
        let waiters = status.waiters.enumerated().map { place, waiter in
            let age = age(waiter.holder.timeWaited(at: now))
            let urgency = waiter.holder.goesNext ? ", with --next" : ""
            return line(
                "  \(style.dim("waiting:")) ",
                waiter,
                age,
                end: "\(wish(of: waiter))\(urgency), \(place == 0 ? "next" : "\(place) ahead")"
            )
        }
        return ["\(name): \(state)"] + holders + waiters + advice(status)
    }

    private func advice(_ status: LockStatus) -> [String] {
        // A command that is cut is of no use.
        guard columns == nil else { return [] }
        return holdAdvice(status) + pauseAdvice(status)
    }

    /// The pid of a hold can be gone while the lock is in use, so that the lock looks stale.
    private func holdAdvice(_ status: LockStatus) -> [String] {
        var seen: Set<HoldMark> = []
        return status.holders.compactMap { participant in
            guard let mark = participant.holder.holdMark, let pid = participant.holder.processID else { return nil }
            // A hold of several resources has a line for each.
            guard seen.insert(mark).inserted else { return nil }
            return "  pid \(pid) is \(mark.explanation)"
        }
    }

    /// A paused waiter of a pool keeps free resources from later waiters.
    private func pauseAdvice(_ status: LockStatus) -> [String] {
        let paused = status.waiters.filter { $0.wantedCount != nil && $0.holder.isPaused }
        return paused.compactMap { waiter in
            guard let owner = waiter.owner, let pid = waiter.holder.processID else { return nil }
            return
                "  pid \(pid) holds up later waiters; continue it, or run: dlock release --force --owner \(owner) \(word(status.name))"
        }
    }

    /// A name to paste into a shell.
    private func word(_ name: LockName) -> String {
        let isPlain = name.text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_./:".contains($0)) }
        return isPlain && !name.text.hasPrefix("-") ? name.text : "-- NAME"
    }

    private func remarks(on holder: Holder) -> String {
        let hold = holder.holdMark == nil ? "" : ", with 'dlock hold'"
        return hold + (holder.isPaused ? ", paused" : "")
    }

    /// The last run of work that runs once in a slot:
    /// `last run for v42, by web-3 (pid 8123) at 2026-12-22 14:05; exit code 0 after 75 s`.
    func line(_ run: OnceRun) -> String {
        "  \(run.isUnderWay ? style.yellow("running") : style.dim("last run")) \(printable(Self.run(run)))"
    }

    /// `last failure for v42, by web-3 (pid 8123) at 2026-12-22 14:05; exit code 3 after 75 s`.
    func line(failure: HoldRecord) -> String {
        let outcome = failure.outcome.text + (failure.duration.map { " after \($0.ageText)" } ?? "")
        let text = "for \(failure.slot ?? ""), by \(failure.holder) at \(failure.began.localText); \(outcome)"
        return "  \(style.yellow("last failure")) \(printable(text))"
    }

    func line(sequence: UInt64) -> String { "  \(style.dim("highest sequence started:")) \(sequence)" }

    /// A run in a slot, to follow a verb: `for v42, by web-3 (pid 8123) at 2026-12-22 14:05; exit code 3 after 75 s`.
    static func run(_ run: OnceRun) -> String {
        let slot =
            switch run.slot {
            case .named(let name): "for \(name)"
            case .period: "for the period from \(run.slotText)"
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
        printable(holder.description) + heldAge(holder) + remarks(on: holder)
    }

    /// What the waiter of a pool needs: `, wants 2 of 0,1,2,3`.
    private func wish(of waiter: LockStatus.Participant) -> String {
        guard let count = waiter.wantedCount else { return "" }
        guard let list = waiter.wantedResources else { return count == 1 ? "" : ", wants \(count) resources" }
        let names = printable(list.joined(separator: ",")).fitting(columns: columns.map { max(8, $0 / 5) } ?? 48)
        return list.count == 1 ? ", wants resource \(names)" : ", wants \(count) of \(names)"
    }

    private func headline(_ status: LockStatus) -> String {
        let held =
            switch status.holders.first?.mode {
            case nil where status.isPool: "0 resources taken"
            case nil: style.green("free")
            case .exclusive: "locked"
            case .shared where status.holders.allSatisfy({ $0.resource != nil }):
                "\(status.holders.count) \(status.holders.count == 1 ? "resource" : "resources") taken"
            case .shared: "shared by \(status.holders.count)"
            case .permit(let limit): "\(status.holders.count) of \(limit) permits taken"
            }
        return status.waiters.isEmpty ? held : "\(held), \(status.waiters.count) waiting"
    }

    private func line(_ start: String, _ participant: LockStatus.Participant, _ age: String, end: String = "") -> String
    {
        let holder = participant.holder.description
        let mode = participant.mode == .shared && participant.resource == nil ? ", shared" : ""
        let token = participant.token.map { ", token \($0)" } ?? ""
        let remaining = participant.holder.guardedBy == nil ? participant.remaining : nil
        let rest = (remaining.map { ", lease ends in \($0.ageText)" } ?? "") + remarks(on: participant.holder) + end
        let whole = [start, holder, age, mode, token, rest].joined()
        guard let columns, whole.width > columns else { return whole }
        let facts = age + mode + rest
        return start + fit(holder, beside: start + facts) + facts
    }

    /// The text, cut to the room that the rest of its line leaves.
    private func fit(_ text: String, beside rest: String) -> String {
        columns.map { text.fitting(columns: max(8, $0 - rest.width)) } ?? text
    }

    /// ZooKeeper knows only when a holder began to wait.
    private func heldAge(_ holder: Holder) -> String {
        guard holder.heldSince == nil, let most = holder.timeWaited(at: now) else {
            return age(holder.timeHeld(at: now))
        }
        return " for at most \(most.ageText)"
    }

    private func age(_ duration: Duration?) -> String {
        duration.map { " for \($0.ageText)" } ?? ""
    }
}
