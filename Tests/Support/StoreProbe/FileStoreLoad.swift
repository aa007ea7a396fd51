import DistributedLocks
import SystemCLibrary

/// File stores under load, for tests of what processes do to each other and what they leave behind.
enum FileStoreLoad {
    /// How often to count while threads end: for a minute, so that the test still waits for the result.
    private static let mostCounts = 3_000

    /// A store that never makes up by its slow check for a message that it has missed.
    static func makeStore(_ directory: String) throws -> FileStore {
        var configuration = FileStoreConfiguration(directory: directory)
        configuration.tickInterval = .seconds(3_600)
        return try FileStore(configuration)
    }

    /// Takes a lock time and again; writes a line when it has the lock, and one before it gives the lock back.
    static func stress(_ directory: String, _ name: LockName, _ count: Int) async throws {
        let store = try makeStore(directory)
        for _ in 0..<count {
            let claim = LockClaim(name: name, mode: .exclusive, owner: OwnerID(from: .system))
            let request = LockRequest(claim: claim, holder: holder, ttl: .seconds(30), waitLimit: .unlimited)
            guard case .granted(let grant) = try await store.acquire(request) else { continue }
            Output.say("begin \(grant.token)")
            await Task.yield()
            Output.say("end \(grant.token)")
            _ = try await store.release(claim)
        }
        await store.close()
    }

    /// Two sessions that contend for a lock, one of which is closed and opened again now and then.
    static func leaks(_ directory: String, _ name: LockName, _ count: Int) async throws {
        // Whatever is made only once, such as the threads of the pool, and the descriptor of the timer thread.
        try await LeaseClock.continuous.sleep(for: .zero)
        try await contend(directory, name, 3)
        var before = try await settledCounts()
        for _ in 0..<mostCounts {
            let previous = before
            before = try await settledCounts()
            if before.threads == 0, before == previous { break }
        }
        try await contend(directory, name, count)
        var after = before
        for _ in 0..<mostCounts {
            after = try await settledCounts()
            if after == before { break }
        }
        Output.say("leaks \(before.descriptors) \(after.descriptors) \(before.threads) \(after.threads)")
    }

    private static func contend(_ directory: String, _ name: LockName, _ count: Int) async throws {
        for round in 0..<count / 3 {
            let stores = [try makeStore(directory), try makeStore(directory)]
            try await withThrowingTaskGroup(of: Void.self) { group in
                for index in 0..<6 {
                    group.addTask {
                        let store = stores[index % 2]
                        let claim = LockClaim(name: name, mode: .exclusive, owner: OwnerID(from: .system))
                        let waitLimit: WaitLimit =
                            index == 5 ? .until(store.clock.now.advanced(by: .microseconds(200))) : .unlimited
                        let request = LockRequest(claim: claim, holder: holder, ttl: .seconds(1), waitLimit: waitLimit)
                        for _ in 0..<5 {
                            if case .granted = try await store.acquire(request) { await Task.yield() }
                            _ = try await store.release(claim)
                        }
                    }
                }
                try await group.waitForAll()
            }
            // Every other pair is only dropped.
            if round % 2 == 0 { for store in stores { await store.close() } }
        }
    }

    /// How many descriptors there are, and how many threads of stores.
    private static func settledCounts() async throws -> (descriptors: Int, threads: Int) {
        try await Task.sleep(for: .milliseconds(20))
        let threads = entries("/proc/self/task").filter { name(ofThread: $0) == "FileStore" }
        return (entries("/proc/self/fd").count, threads.count)
    }

    private static func name(ofThread id: String) -> String {
        let file = open("/proc/self/task/\(id)/comm", O_RDONLY)
        defer { close(file) }
        var buffer = [UInt8](repeating: 0, count: 32)
        let count = read(file, &buffer, buffer.count)
        return String(decoding: buffer.prefix(max(count - 1, 0)), as: UTF8.self)
    }

    private static func entries(_ path: String) -> [String] {
        guard let stream = opendir(path) else { return [] }
        defer { closedir(stream) }
        var names: [String] = []
        while let entry = readdir(stream) {
            names.append(
                withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                    String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
                }
            )
        }
        return names
    }

    static var holder: Holder { Holder(host: "probe", processID: getpid()) }
}
