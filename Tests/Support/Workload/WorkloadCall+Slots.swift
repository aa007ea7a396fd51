import DistributedLocks

extension WorkloadCall {
    /// Half of the calls meet in the slot of the present lease time. The others spread over 1,000 slots, so that the mark
    /// displaces slots, and later calls find them.
    func runOnce() async throws {
        let present = asked / Int64(workload.settings.lease / .nanoseconds(1))
        let number = draw(2) == 0 ? present : -Int64(draw(draw(2) == 0 ? 20 : 1_000)) - 1
        let guarantee: OnceGuarantee = number.magnitude % 3 == 2 ? .atLeastOnce : .atMostOnce
        let (lock, slot) = (try service.lock(kind.names[0], options: options), "\(number)")
        @Sendable func work(_ lease: Lease) async throws {
            try await lastBody([lease])
            workload.record(.succeeded(slot: slot))
        }
        guard draw(10) > 0 else {
            return try await lock.rerun(in: slot, guarantee: guarantee, timeout: timeout) { try await work($0) }
        }
        try await lock.once(in: slot, guarantee: guarantee, timeout: timeout) { [self] lease in
            if guarantee == .atMostOnce { workload.record(.ran(slot: slot, asked...workload.now())) }
            try await work(lease)
        }
        workload.record(.reportedDone(slot: slot))
    }

    /// A past period must not make the nightly job run twice.
    func repeatPastNight() async throws {
        let lock = try service.lock(kind.names[2], options: options)
        try await lock.rerun(each: .day, period: "1970-01-01", timeout: timeout) { [self] lease, period in
            if period.year != 1970 { violate("a rerun was told \(period)") }
            try await body([lease])
        }
    }
}
