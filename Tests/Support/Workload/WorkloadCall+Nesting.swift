import DistributedLocks

extension WorkloadCall {
    /// Re-entrant locks and groups.
    func nest() async throws {
        let group = try service.lock(all: kind.names, options: LockOptions(reentrant: true))
        switch draw(5) {
        case 0: try await hold(group.locks[1])
        case 1: try await outliveOuterBody(group.locks[0])
        default: try await nestInBody(group)
        }
    }

    private func nestInBody(_ group: LockGroup) async throws {
        try await group.locks[0].withLockInCurrentTask(timeout: timeout) { outer in
            try await body([outer], .checkHeld)
            if draw(3) == 0 {
                try await group.withLock(timeout: timeout) { try await self.lastBody($0.leases) }
            } else {
                try await group.locks[Int(draw(2))].withLock(timeout: timeout) { try await self.lastBody([$0]) }
            }
            guard outer.mode == .exclusive, outer.state(at: service.clock.now) != .released else {
                return violate("a nested body has weakened the lock of the body around it")
            }
            try await work([outer], .checkHeld)
        }
    }

    /// A body starts a task that enters the lock again, and returns without waiting for it.
    private func outliveOuterBody(_ lock: DistributedLock) async throws {
        var inner: Task<Void, any Error>?
        var outcome = Result<Void, any Error>.success(())
        do {
            try await lock.withLockInCurrentTask(timeout: timeout) { outer in
                starting(under: [outer])
                inner = Task(executorPreference: workload.settings.executor) { [self] in
                    try await lock.withLock(timeout: timeout) { try await self.body([$0]) }
                }
                try await work([outer], .checkHeld)
            }
        } catch {
            outcome = .failure(error)
        }
        try await inner?.resultPassingCancellation.get()
        try outcome.get()
    }
}
