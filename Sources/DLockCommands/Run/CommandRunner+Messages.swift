import DistributedLocks

/// What only the store can tell about a lock that is not free.
extension CommandRunner {
    /// Warns of a `dlock` that waits for a lock that is held around it: it waits for its own parent.
    func warnOfNesting() async {
        guard request.leases.isEmpty, !request.pool.isGiven, !request.shared, request.permits == nil, !request.noWait,
            !request.quiet
        else { return }
        let outer = surroundings.locks(in: storeURL)
        for name in Set(outer.map(\.name)).intersection([name] + request.also).sorted() {
            guard await statusAtHand(of: name)?.isHeld(by: outer) == true else { continue }
            Console.error("an enclosing dlock holds \"\(name)\"; waiting for it to end")
        }
    }

    /// Says when the lease of a holder ends, if it is longer than usual: after `--hold-at-least` the holder's process
    /// has ended, and the lock is free when its lease ends.
    func leaseEnd(after error: LockError) async -> String {
        let name: LockName
        switch error {
        case .busy(let busy, _), .timedOut(let busy, _, _): name = busy
        default: return ""
        }
        let usual = request.ttl ?? LockConfiguration().ttl
        guard let remaining = await statusAtHand(of: name)?.holders.compactMap(\.remaining).max(), remaining > usual
        else { return "" }
        return "; its lease ends in \(remaining.shortText)"
    }

    /// A status that only a message needs; `nil` if the store does not tell it within 5 s.
    private func statusAtHand(of name: LockName) async -> LockStatus? {
        let asking = Task { [service] in try await service.status(of: name) }
        let limit = Task { [clock] in
            try await clock.sleep(for: .seconds(5))
            asking.cancel()
        }
        defer { limit.cancel() }
        return try? await withTaskCancellationHandler {
            try await asking.value
        } onCancel: {
            asking.cancel()
        }
    }
}
