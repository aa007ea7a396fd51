import SystemCLibrary

/// The standard input.
enum Input {
    /// Passes each line on as words, and blocks until the input ends.
    static func read(_ receive: ([String]) -> Void) {
        while let line = readLine() { receive(line.split(separator: " ").map(String.init)) }
    }

    /// Its lines, each as words.
    static func lines() -> AsyncStream<[String]> {
        AsyncStream { continuation in
            Thread.start {
                read { continuation.yield($0) }
                continuation.finish()
            }
        }
    }
}

/// A thread that may block: not one of those that tasks share, since the runtime looks after these every second while
/// one of them is blocked.
private enum Thread {
    fileprivate final class Work: Sendable {
        let body: @Sendable () -> Void

        init(_ body: @escaping @Sendable () -> Void) {
            self.body = body
        }
    }

    static func start(_ body: @escaping @Sendable () -> Void) {
        let work = Unmanaged.passRetained(Work(body)).toOpaque()
        #if canImport(Darwin)
            var thread: pthread_t?
        #else
            var thread = pthread_t()
        #endif
        pthread_create(&thread, nil, runWork, work)
    }
}

/// What the thread does.
private func runWork(_ work: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
    if let work { Unmanaged<Thread.Work>.fromOpaque(work).takeRetainedValue().body() }
    return nil
}
