import DistributedLocks

extension BlockingThread {
    /// Runs blocking work on a thread of its own, or on the caller's if the system has none left.
    static func perform(_ work: @escaping @Sendable () -> Void) async {
        await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
            @Sendable func body() {
                work()
                continuation.resume()
            }
            if start(body) != 0 { body() }
        }
    }
}
