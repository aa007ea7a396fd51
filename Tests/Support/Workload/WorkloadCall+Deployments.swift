import DistributedLocks

extension WorkloadCall {
    func deploy() async throws {
        // The numbers rise with time, and arrive out of order.
        let number = UInt64(max(0, asked) / Int64(workload.settings.lease / .nanoseconds(4))) + draw(12)
        let policy = [SequencePolicy.inOrder, .inOrder, .newestOnly, .newestOnly, .rerun][Int(draw(5))]
        var options = self.options
        if policy == .newestOnly { options.goesNext = false }
        let group = try service.lock(all: draw(3) == 0 ? ["backend", "release"] : ["release"], options: options)
        try await group.withLock(sequence: number, of: "release", policy: policy, timeout: timeout) { [self] held in
            let time = asked...workload.now()
            if held.leases.allSatisfy({ $0.state(at: service.clock.now).isValid }) {
                workload.record(.started(number: number, isRerun: policy == .rerun, time))
            }
            try await lastBody(held.leases)
        }
    }

    /// When a write to the history that begins now times out.
    private func recordDeadline(of lease: Lease) -> LeaseClock.Instant {
        let now = service.clock.now
        let longest = Duration.seconds(5)
        let half = lease.validUntil.map { now.duration(to: $0) / 2 }
        return now.advanced(by: min(longest, half ?? longest))
    }

    func recordWork() async throws {
        let locks = try service.readWriteLock("audit")
        let isShared = workload.capabilities.modes.contains(.shared) && draw(2) == 0
        try await (isShared ? locks.read : locks.write).withLock(timeout: timeout) { [self] lease in
            let writeDeadline = try await service.record(lease) {
                try await body([lease])
                return recordDeadline(of: lease)
            }
            // Several readers queue for one history, which can take longer than a short lease allows.
            let hasTimedOut = isShared && writeDeadline <= service.clock.now
            let records = try await service.history(of: "audit")
            let own = records.filter { $0.token == lease.fencingToken }.map(\.outcome)
            guard lease.state.isValid else { return }
            let isComplete = own == [.ended(code: 0)] || own.isEmpty && lease.mode == .shared && records.count == 10
            let isPossible =
                isComplete || hasTimedOut && own == [.running] || !workload.settings.isHealthy && own.count <= 1
            if !isPossible, !workload.isClosing { violate("its own records are \(own) in \(records)") }
        }
    }
}
