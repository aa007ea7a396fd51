extension FileSession {
    /// How long a departure is tried while another process keeps the file busy.
    private static let departureTimeout = Duration.seconds(2)
    /// How many arrivals, and how many departures, one critical section takes, so that other processes get at the file
    /// in between.
    static let portion = 1_024

    /// Leaves work to the session's thread.
    ///
    /// - Returns: `false` if the session is closed.
    func submit(_ arrival: WorkQueue.Arrival) -> Bool { wakeThread(for: workQueue.add(arrival)) }

    /// Leaves work to the session's thread.
    ///
    /// - Returns: `false` if the session is closed.
    func submit(_ departure: WorkQueue.Departure) -> Bool { wakeThread(for: workQueue.add(departure)) }

    private func wakeThread(for acceptance: WorkQueue.Acceptance) -> Bool {
        switch acceptance {
        case .refused: return false
        case .first: wakeThread()
        case .joined: break
        }
        return true
    }

    /// Does some of the work for one name.
    ///
    /// - Returns: The rest of the work; all of it if another process is in a critical section of the file.
    func perform(_ batch: WorkQueue.Batch, at name: LockName, now: ContinuousClock.Instant) -> WorkQueue.Batch {
        var batch = batch
        var isBusy = false
        do throws(LockError) {
            isBusy = try !arrive(&batch, at: name)
        } catch {
            for arrival in batch.arrivals {
                registry.forget(arrival.request.claim.owner)
                arrival.finish(.failure(error))
            }
            batch.arrivals = []
        }
        if !batch.arrivals.isEmpty { departBeforeArrival(&batch) }
        do throws(LockError) {
            if !isBusy { isBusy = try !depart(&batch, at: name, now) }
        } catch {
            fail(&batch, with: error)
        }
        let overdue = isBusy && batch.departures.contains { $0.since.duration(to: now) > Self.departureTimeout }
        if overdue { fail(&batch, with: stuck(name)) }
        return batch
    }

    /// - Returns: `false` if the file is busy.
    private func arrive(_ batch: inout WorkQueue.Batch, at name: LockName) throws(LockError) -> Bool {
        guard !batch.arrivals.isEmpty else { return true }
        let arrivals = Array(batch.arrivals.prefix(Self.portion))
        switch try enter(arrivals, of: name) {
        case .busy: return false
        case .absent: return true
        case .done(let answers):
            for (arrival, answer) in zip(arrivals, answers) { arrival.finish(answer) }
            batch.arrivals.removeFirst(arrivals.count)
            return true
        }
    }

    /// - Returns: `false` if the file is busy.
    private func depart(
        _ batch: inout WorkQueue.Batch,
        at name: LockName,
        _ now: ContinuousClock.Instant
    ) throws(LockError) -> Bool {
        guard !batch.departures.isEmpty else { return true }
        let departures = Array(batch.departures.prefix(Self.portion))
        switch try remove(departures, of: name) {
        case .busy: return false
        case .done: break
        case .absent:
            for departure in departures {
                registry.endWait(departure.claim.owner, departure.answer == nil ? .outOfTime(Contention()) : .withdrawn)
                departure.answer?.open(.success(.notFound))
            }
        }
        batch.departures.removeFirst(departures.count)
        for index in batch.departures.indices { batch.departures[index].since = now }
        return true
    }

    /// Ends departures whose claims are not in the file yet.
    private func departBeforeArrival(_ batch: inout WorkQueue.Batch) {
        let leaving = Set(batch.departures.map(\.claim.owner))
        let arriving = Set(batch.arrivals.map(\.request.claim.owner))
        for arrival in batch.arrivals where leaving.contains(arrival.request.claim.owner) {
            arrival.finish(.success(.refused(Contention())))
        }
        for departure in batch.departures where arriving.contains(departure.claim.owner) {
            departure.answer?.open(.success(.notFound))
        }
        batch.arrivals.removeAll { leaving.contains($0.request.claim.owner) }
        batch.departures.removeAll { arriving.contains($0.claim.owner) }
    }

    private func fail(_ batch: inout WorkQueue.Batch, with error: LockError) {
        for departure in batch.departures {
            if let answer = departure.answer {
                answer.open(.failure(error))
            } else {
                registry.fail(departure.claim.owner, error)
            }
        }
        batch.departures = []
    }

    /// The error when the outcome of a departure is not known.
    func stuck(_ name: LockName) -> LockError {
        .unreachable(
            store: directory.label,
            reason:
                "the file of \"\(excerpt(name.text))\" stays locked; a process seems to be stopped in the middle of changing it"
        )
    }
}
