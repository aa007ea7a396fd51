import DistributedLocks

/// The standard input.
enum Input {
    /// Passes each line on as words, and blocks until the input ends.
    static func read(_ receive: ([String]) -> Void) {
        while let line = readLine() { receive(line.split(separator: " ").map(String.init)) }
    }

    /// Its lines, each as words.
    static func lines() -> AsyncStream<[String]> {
        AsyncStream { continuation in
            // Not a thread of the tasks: the runtime checks those every second while one of them is blocked.
            let error = BlockingThread.start {
                read { continuation.yield($0) }
                continuation.finish()
            }
            if error != 0 { continuation.finish() }
        }
    }
}
