import DistributedLocks

extension CommandRunner {
    /// The result of the wait for the locks.
    enum Preparation: Sendable {
        /// They are held, and the command is to run; with the run of a slot if it runs only once.
        case ready(LeaseGroup, OnceMarker.DueRun?, HoldRecorder?)
        /// The slot has this run already; with the locks, if they were needed to find that out.
        case done(OnceRun, LeaseGroup?)
    }

    /// Acquires the locks, unless the slot has its run; marks the slot if the command runs at most once in it.
    func prepare() async throws -> Preparation {
        // The usual case of a command that runs once: it needs no lock. The end of a run is awaited in the queue for
        // the lock.
        if let run = try await marker?.earlierRun(), !(run.isUnderWay && request.waitForEnd) {
            return .done(run, nil)
        }
        let asked = clock.now
        let leases: LeaseGroup
        if let marker, !request.waitForEnd {
            switch try await marker.wait(for: { try await acquire() }) {
            case .granted(let held): leases = held
            case .obsolete(let run): return .done(run, nil)
            }
        } else {
            leases = try await acquire()
        }
        guard let marker, let lease = leases[name] else { return .ready(leases, nil, await beginRecord(leases, asked)) }
        switch try await marker.look(under: lease) {
        case .done(let run): return .done(run, leases)
        case .due(let due):
            // First, since a crash after the mark costs the slot its run.
            let recorder = await beginRecord(leases, asked)
            do {
                try await marker.begin(due, lease)
            } catch {
                await takeBack(due, leases)
                warn(ofRecord: await recorder?.discard())
                throw error
            }
            return .ready(leases, due, recorder)
        }
    }

    /// Takes the mark of ``prepare()`` back: no command has been started.
    private func takeBack(_ due: OnceMarker.DueRun?, _ leases: LeaseGroup) async {
        guard let marker, let due, let lease = leases[name] else { return }
        do {
            try await marker.takeBack(due, lease)
        } catch {
            Console.error("\"\(name)\" may be marked as done, though no command has run: \(error)")
        }
    }

    /// The same, where no other task waits for signals.
    func takeBackThroughOutage(_ due: OnceMarker.DueRun?, _ leases: LeaseGroup) async {
        guard due != nil else { return }
        await waitingForStore(to: "remove the mark of \"\(name)\"", leases) { await takeBack(due, leases) }
    }

    /// Runs the command, and notes how it has ended if it runs once in a slot.
    func work(_ leases: LeaseGroup, _ due: OnceMarker.DueRun?, _ recorder: HoldRecorder?) async throws -> CommandEnd {
        let end: CommandEnd
        do {
            end = try await supervise(leases)
            recorder?.stop()
        } catch {
            await takeBackThroughOutage(due, leases)
            throw error
        }
        if request.atLeastOnce, end.wasAskedToYield {
            if !request.quiet { Console.error("\"\(name)\" is not marked as done: the command was asked to yield") }
            return end
        }
        if let marker, let due, let lease = leases[name] {
            // A command that got a signal to end has not done its work, even if it ended well.
            let wasInterrupted = end.wasOrdered || signals.hasBeenAskedToEnd
            let code = end.exit.exitCode == 0 && wasInterrupted ? DLockExit.lost : end.exit.exitCode
            try await record(due, code: code, by: marker, lease, in: leases)
        }
        return end
    }

    /// Records the end of a run.
    ///
    /// - Throws: `OnceMarkError` if the command may run again.
    private func record(
        _ due: OnceMarker.DueRun,
        code: Int32,
        by marker: OnceMarker,
        _ lease: Lease,
        in leases: LeaseGroup
    ) async throws {
        let outcome = await waitingForStore(to: "record the run of \"\(name)\"", leases) {
            () -> Result<LockError?, any Error> in
            do { return .success(try await marker.end(due, code: code, lease)) } catch { return .failure(error) }
        }
        switch try outcome.get() {
        // A loss has a message of its own.
        case nil, .lost?: break
        case let failure?: Console.error("the end of the run of \"\(name)\" may not be recorded: \(failure)")
        }
    }

    /// Says that the slot has its run.
    ///
    /// - Returns: The exit code.
    func report(_ run: OnceRun) -> Int32 {
        let report = OnceReport(name: name, run: run)
        if !request.quiet { Console.error(report.text) }
        return report.exitCode(waitsForEnd: request.waitForEnd, alreadyDone: request.alreadyDoneExitCode)
    }
}
