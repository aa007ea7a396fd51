import DistributedLocks

extension CommandRunner {
    /// The result of the wait for the locks.
    enum Preparation: Sendable {
        /// They are held, and the command is to run; with the run of a slot if it runs only once.
        case ready(LeaseGroup, OnceMarker.DueRun?)
        /// The slot has this run already.
        case done(OnceRun)
    }

    /// Acquires the locks, unless the slot has its run; marks the slot if the command runs at most once in it.
    func prepare() async throws -> Preparation {
        // The usual case of a command that runs once: it needs no lock. The end of a run is awaited in the queue for
        // the lock.
        if let run = try await marker?.earlierRun(), !(run.isUnderWay && request.waitForEnd) { return .done(run) }
        let leases = try await acquire()
        guard let marker, let lease = leases[lock.name] else { return .ready(leases, nil) }
        switch try await marker.look() {
        case .done(let run):
            await leases.release()
            return .done(run)
        case .due(let due):
            do {
                try await marker.begin(due, lease)
            } catch {
                await takeBack(due, leases)
                throw error
            }
            return .ready(leases, due)
        }
    }

    /// Takes the mark of ``prepare()`` back: no command has been started.
    func takeBack(_ due: OnceMarker.DueRun?, _ leases: LeaseGroup) async {
        guard let marker, let due, let lease = leases[lock.name] else { return }
        do {
            try await marker.takeBack(due, lease)
        } catch {
            Console.error("\"\(lock.name)\" may be marked as done, though no command has run: \(error)")
        }
    }

    /// Runs the command, and notes how it has ended if it runs once in a slot.
    func work(_ leases: LeaseGroup, _ due: OnceMarker.DueRun?) async throws -> (exit: ChildExit, wasOrdered: Bool) {
        let end: (exit: ChildExit, wasOrdered: Bool)
        do {
            end = try await supervise(leases)
        } catch {
            await takeBack(due, leases)
            throw error
        }
        if let marker, let due, let lease = leases[lock.name] {
            // A command that got a signal to end has not done its work, even if it ended well.
            let wasInterrupted = end.wasOrdered || signals.hasBeenAskedToEnd
            let code = end.exit.exitCode == 0 && wasInterrupted ? DLockExit.lost : end.exit.exitCode
            try await marker.end(due, code: code, lease)
        }
        return end
    }

    /// Says that the slot has its run.
    ///
    /// - Returns: The exit code.
    func report(_ run: OnceRun) -> Int32 {
        let report = OnceReport(name: lock.name, run: run)
        if !request.quiet { Console.error(report.text) }
        return report.exitCode(waitsForEnd: request.waitForEnd, alreadyDone: request.alreadyDoneExitCode)
    }
}
