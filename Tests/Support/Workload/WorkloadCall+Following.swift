import DistributedLocks

extension WorkloadCall {
    /// Follows a lock while it holds it, and until the status shows its release.
    func followOwnHold() async throws {
        let lock = try service.lock(kind.names[0], options: options)
        let subject = [StatusSubject.claims(lock.name), .holders(lock.name), .participants(lock.name)][Int(draw(3))]
        let longest = min(workload.settings.lease / 8, .milliseconds(500))
        let interval = PollInterval(longest / 8...longest)
        let follower = StatusFollower(service, polls: interval, throttle: draw(2) == 0 ? interval : .fixed(.zero))

        let lease = try await lock.acquire(timeout: timeout)
        // After an error the lease is dropped, which releases it.
        try await body([lease], .unscoped)

        @Sendable func isShown() async throws -> Bool {
            try await follower.status(of: subject).holders.contains { $0.owner == lease.owner }
        }
        @Sendable func waitUntilGone() async throws {
            while try await isShown() { try await follower.waitForChange() }
        }
        // By the release it has a signal or a watch, and waits for that.
        async let gone: Void = waitUntilGone()
        try await service.clock.sleep(for: longest)
        guard await lease.release() == .released else { return }

        let released = service.clock.now
        try await gone
        // Only a simulation has no delays of its own. A Redis without tracking is read every second.
        guard workload.settings.isHealthy, workload.settings.executor != nil else { return }
        let delay = released.duration(to: service.clock.now)
        if delay > .seconds(1) + longest * 2 { violate("the follower has seen the release only after \(delay)") }
    }
}
