import CDLockThreads

/// Threads for calls that block for long, which must not occupy a thread of the concurrency runtime.
package enum BlockingThread {
    private final class Body: Sendable {
        let run: @Sendable () -> Void

        init(_ run: @escaping @Sendable () -> Void) {
            self.run = run
        }
    }

    /// Starts a thread that ends when `run` returns. It blocks all signals but those of a crash.
    ///
    /// - Parameters:
    ///   - name: Its name in lists of threads; that of the calling thread if `nil`.
    ///   - run: What the thread does.
    /// - Returns: 0, or the `errno` value that says why there is no thread; `run` is not called then.
    package static func start(name: String? = nil, _ run: @escaping @Sendable () -> Void) -> Int32 {
        let named = Body {
            if let name { dlock_thread_set_name(name) }
            run()
        }
        let body = Unmanaged.passRetained(named)
        let error = dlock_thread_create(
            { context in
                if let context {
                    Unmanaged<Body>.fromOpaque(context).takeRetainedValue().run()
                }
                return nil
            },
            body.toOpaque()
        )
        if error != 0 {
            body.release()
        }
        return error
    }
}
