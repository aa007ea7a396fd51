import DistributedLocksTesting
import ServerSupport
import SystemCLibrary
import Testing

@testable import DistributedLocks
@testable import TestSupport

@Suite struct FileStoreTroubleTests {
    private let room: StoreRoom

    init() throws {
        room = try StoreRoom()
    }

    /// Calls `body` while another open file has the guard of the lock file of `name`.
    private func whileGuarded(_ name: String, _ body: () async throws -> Void) async throws {
        let file = open("\(room.path)/locks/\(name).lock", O_RDWR | O_CLOEXEC)
        defer { close(file) }
        #expect(flock(file, LOCK_EX) == 0)
        // Not left to the end of the file: a process that is being spawned may have a duplicate of it for a moment.
        defer { _ = flock(file, LOCK_UN) }
        try await body()
    }

    // MARK: Files that are taken away

    @Test func `A session whose files are removed loses its locks, and is replaced by a new one`() async throws {
        let store = try room.store { $0.tickInterval = .milliseconds(10) }
        let one = try claim("x")
        let lost = try await store.take(one).losses()
        for name in Files.entries(room.path + "/sessions") where name.hasSuffix(".alive") {
            unlink("\(room.path)/sessions/\(name)")
        }
        try await waitUntil("the loss is reported") { lost.all == [.removed] }
        let two = try claim("x")
        #expect(try await store.take(two, .none).claim == two)
        _ = try await store.release(one)
        #expect(try await store.status(of: two.name).holders.map(\.owner) == [two.owner])
        await store.close()
        #expect(Files.entries(room.path + "/sessions").isEmpty)
    }

    @Test func `A removed lock file ends only its own lease`() async throws {
        let store = try room.store { $0.tickInterval = .milliseconds(10) }
        let one = try claim("x")
        let lost = try await store.take(one).losses()
        let kept = try await store.take(try claim("y")).losses()
        unlink(room.path + "/locks/x.lock")
        try await waitUntil("the loss is reported") { lost.all == [.removed] }
        #expect(kept.all.isEmpty)
        #expect(try await store.release(one) == .notFound)
        _ = try await store.take(try claim("x"), .none)
        await store.close()
    }

    /// Waits until the store has nothing to do but to wait for events: all files that are to be watched are.
    private func settle(_ store: FileStore) async throws {
        let thread = try store.session().thread
        try await waitUntil("its thread is parked") { !thread.isUsed }
    }

    @Test(arguments: [true, false])
    func `A waiter learns from the holder that the lock file was removed, and queues in the new one`(_ isWatched: Bool)
        async throws
    {
        try await room.withStores { holder, waiter in
            let (first, second, third) = (try claim("x"), try claim("x"), try claim("x"))
            let lost = try await holder.take(first).losses()
            let waits = [try await waiter.queue(second), try await waiter.queue(third)]
            if isWatched { try await settle(holder) }
            unlink(room.path + "/locks/x.lock")
            for _ in waits {
                try await waitUntil("one of them has the new file") {
                    try await holder.status(of: first.name).holders.count == 1
                }
                let owner = try await holder.status(of: first.name).holders.map(\.owner)
                _ = try await waiter.release(owner == [second.owner] ? second : third)
            }
            for wait in waits { #expect(try await wait.value.grant != nil) }
            try await waitUntil("the loss is reported") { lost.all == [.removed] }
        }
    }

    @Test func `The file of a lock that was waited for for long is watched once it is held`() async throws {
        try await room.withStores { first, second in
            let (one, two) = (try claim("x"), try claim("x"))
            _ = try await first.take(one)
            let wait = try await second.queue(two)
            try await settle(second)
            _ = try await first.release(one)
            let lost = try #require(try await wait.value.grant).losses()
            unlink(room.path + "/locks/x.lock")
            try await waitUntil("the loss is reported") { lost.all == [.removed] }
        }
    }

    @Test func `The new file of a name is watched, too, after the first one was removed`() async throws {
        let store = try room.store()
        for _ in 0..<3 {
            let lost = try await store.take(try claim("x")).losses()
            try await settle(store)
            unlink(room.path + "/locks/x.lock")
            try await waitUntil("the loss is reported") { lost.all == [.removed] }
        }
        await store.close()
    }

    @Test func `A file system that is mounted over the directory ends the leases`() async throws {
        let mount = room.directory.path + "/mount"
        mkdir(mount, 0o700)
        let store = try FileStore(directory: mount + "/d")
        let lost = try await store.take(try claim("x")).losses()
        try await settle(store)
        guard Self.run(["/bin/mount", "-t", "tmpfs", "-o", "size=64k,mode=700", "tmpfs", mount]) else {
            await store.close()
            try skipTest("needs root, and the right to mount a file system")
        }
        defer { _ = Self.run(["/bin/umount", "-l", mount]) }
        try await waitUntil("the loss is reported") { lost.all == [.removed] }
        await store.close()
    }

    #if os(Linux)
        /// Whether the kernel has another queue to give for changes of files; a user may have 128 by default.
        private var kernelTells: Bool {
            let queue = inotify_init1(0)
            defer { close(queue) }
            return queue >= 0
        }

        @Test func `Watched files stay open, but not when the process needs their descriptors`() async throws {
            let store = try room.store()
            let claims = try (0..<3).map { try claim("name \($0)") }
            for claim in claims { _ = try await store.take(claim) }
            try await settle(store)
            guard kernelTells else { try skipTest("the system watches no more files for this user") }
            let session = try store.session()
            #expect(claims.allSatisfy { session.cache.watched($0.name) != nil })
            session.peers.makeRoom()
            #expect(claims.allSatisfy { session.cache.watched($0.name) == nil })
            await store.close()
        }

        @Test(arguments: ["lock", "session", "parent"])
        func `The kernel reports removed files, without a periodic check`(_ what: String) async throws {
            let store = try room.store { $0.tickInterval = .seconds(3_600) }
            let lost = try await store.take(try claim("x")).losses()
            guard kernelTells else { try skipTest("the system watches no more files for this user") }
            // Past the beats after which the files are watched.
            try await Task.sleep(for: .milliseconds(500))
            switch what {
            case "lock": unlink(room.path + "/locks/x.lock")
            case "session":
                for name in Files.entries(room.path + "/sessions") {
                    unlink("\(room.path)/sessions/\(name)")
                }
            default: #expect(rename(room.directory.path, room.directory.path + "-old") == 0)
            }
            try await waitUntil("the loss is reported") { lost.all == [.removed] }
            if what == "parent" { #expect(rename(room.directory.path + "-old", room.directory.path) == 0) }
            await store.close()
        }
    #endif

    @Test func `A directory that is moved away ends the leases, and later grants are in the new one`() async throws {
        let (a, b) = (
            try room.store { $0.tickInterval = .milliseconds(10) },
            try room.store { $0.tickInterval = .milliseconds(10) }
        )
        let lost = try await a.take(try claim("x")).losses()
        let waiter = try await b.queue(try claim("x"))
        #expect(rename(room.path, room.path + "-old") == 0)
        try await waitUntil("the loss is reported") { lost.all == [.removed] }
        // The waiter may have been granted in the old directory before it noticed; then it loses that lock, too.
        let lostToo = try #require(try await waiter.value.grant).losses()
        try await waitUntil("the loss is reported, or the lock granted anew") {
            let isHeld = try await a.status(of: try LockName("x")).holders.count == 1
            return isHeld || lostToo.all == [.removed]
        }
        await a.close()
        await b.close()
    }

    @Test func `A waiter survives that the directory is removed and made anew`() async throws {
        let (a, b) = (try room.store(), try room.store())
        let lost = try await a.take(try claim("x")).losses()
        let waiter = try await b.queue(try claim("x"))
        Files.remove(room.directory.path)
        try await waitUntil("the loss is reported") { lost.all == [.removed] }
        // The parent stays if the waiter has made the folder of the store again during the removal.
        let failure = mkdir(room.directory.path, 0o700) == 0 ? 0 : errno
        #expect(failure == 0 || failure == EEXIST)
        let grant = try #require(try await waiter.value.grant)
        _ = try await b.release(grant.claim)
        _ = try await a.take(try claim("x"))
        await a.close()
        await b.close()
    }

    @Test func `A damaged lock file is an error, but not for a release of a claim that is not in it`() async throws {
        let store = try room.store()
        let one = try claim("x")
        _ = try await store.take(one)
        _ = try await store.release(one)
        var bytes = Files.contents(room.path + "/locks/x.lock")
        bytes[20] ^= 1
        Files.write(bytes, to: room.path + "/locks/x.lock")
        let two = try claim("x")
        let error = await #expect(throws: LockError.self) { try await store.acquire(two, .none) }
        #expect(error?.description.contains("x.lock is damaged") == true)
        #expect(try await store.release(two) == .notFound)
        await store.close()
    }

    @Test func `A file of a newer version says so`() async throws {
        let store = try room.store()
        let one = try claim("x")
        _ = try await store.take(one)
        var bytes = Files.contents(room.path + "/locks/x.lock")
        #expect(String(decoding: bytes.prefix(8), as: UTF8.self) == "dlockfs2")
        bytes[7] += 1
        Files.write(bytes, to: room.path + "/locks/x.lock")
        let error = await #expect(throws: LockError.self) { try await store.acquire(try claim("x"), .none) }
        #expect(error?.description.contains("x.lock was written by a newer version of this package; upgrade") == true)
        #expect(Files.contents(room.path + "/locks/x.lock") == bytes, "it is left alone")
        await store.close()
    }

    @Test func `Tokens grow although the wall clock steps back`() async throws {
        let store = try room.store()
        let back = try room.store(wallClock: WallClock { UnixTime(microseconds: -5) })
        let one = try claim("x")
        let token = try await store.take(one).token
        _ = try await store.release(one)
        #expect(try await back.take(try claim("x")).token.rawValue == token.rawValue + 1)
        await store.close()
        await back.close()
    }

    /// An acquire makes the file before it writes it. A full disk, or another process, may come in between.
    @Test func `Tokens grow although a step without a grant is the first to write a new file`() async throws {
        let store = try room.store()
        let token = try await store.take(try claim("x")).token
        await store.close()
        let file = open("\(room.path)/locks/x.lock", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        try #require(file >= 0)
        close(file)
        let back = try room.store(wallClock: WallClock { UnixTime(microseconds: -5) })
        #expect(try await back.status(of: LockName("x")).holders.isEmpty)
        #expect(try await back.take(try claim("x")).token.rawValue == token.rawValue + 1)
        await back.close()
    }

    // MARK: A process that is stopped in a critical section

    @Test func `Requests for a file with a stuck guard end at their wait limits`() async throws {
        let clock = ManualClock()
        let store = try room.store(clock: clock.leaseClock)
        let held = try claim("x")
        _ = try await store.take(held)
        try await whileGuarded("x") {
            let results = try await driven(clock) {
                (try await store.acquire(try claim("x"), .until(clock.now.advanced(by: .seconds(3))))).grant == nil
            }
            #expect(try results.get())
            let refusal = try await driven(clock) { try await store.acquire(try claim("x"), .none) }
            let error = try #require(throws: LockError.self) { try refusal.get() }
            #expect(error.failure.contains("x.lock stays locked") && error.failure.contains("stopped"))
            let release = try await driven(clock) { try await store.release(held) }
            if case .failure(LockError.unreachable) = release {} else { Issue.record("\(release)") }
            let patient = Task { try await store.acquire(try claim("x")) }
            patient.cancel()
            await #expect(throws: CancellationError.self) { try await patient.value }
        }
        #expect(try await store.release(held) == .removed)
        await store.close()
    }

    /// Runs `body` while the clock goes on.
    private func driven<Value: Sendable>(
        _ clock: ManualClock,
        _ body: @escaping @Sendable () async throws -> Value
    ) async throws -> Result<Value, any Error> {
        let done = Recorder<Result<Value, any Error>>()
        Task {
            do { done.add(.success(try await body())) } catch { done.add(.failure(error)) }
        }
        try await waitUntil("an end") {
            clock.jump(by: .milliseconds(250))
            return !done.all.isEmpty
        }
        return done.all[0]
    }

    // MARK: Full pipes, full disks, no descriptors

    @Test func `A grant that finds the waiter's pipe full is not lost`() async throws {
        let (a, b) = (try PeerProcess(room), try PeerProcess(room))
        try await b.acquire("other", "other")
        let pipe = try #require(Files.entries(room.path + "/sessions").first { $0.hasSuffix(".wake") })
        try await a.acquire("k", "x")
        try await b.acquire("k", "x")
        b.signal(SIGSTOP)
        let file = open("\(room.path)/sessions/\(pipe)", O_RDWR | O_NONBLOCK | O_CLOEXEC)
        defer { close(file) }
        let message = WakeMessage(.recheck, owner: OwnerID(high: 1, low: 2)).bytes
        var count = 0
        while write(file, message, message.count) == message.count { count += 1 }
        #expect(count >= 4_096 / message.count)
        a.send("release k")
        try await a.line("released k")
        b.signal(SIGCONT)
        try await b.granted("k")
        #expect(b.written("lost") == nil)
    }

    @Test func `Without a free descriptor names can still be locked, and the next waiter is woken`() async throws {
        let (a, b) = (try PeerProcess(room), try PeerProcess(room))
        try await a.acquire("k", "x")
        try await b.acquire("k", "x")
        a.send("exhaust")
        try await a.line("exhausted")
        a.send("release k")
        try await b.granted("k")
        for index in 0..<5 {
            try await a.acquire("\(index)", "name\(index)")
            try await b.acquire("\(index)", "name\(index)")
        }
        for index in 0..<5 {
            a.send("release \(index)")
            try await b.granted("\(index)")
        }
    }

    @Test func `A new store without a free descriptor reports that`() async throws {
        let a = try PeerProcess(room)
        a.send("exhaust")
        try await a.line("exhausted")
        a.send("acquire k x exclusive")
        #expect(try await a.line("failed").contains("ulimit -n"))
        a.send("relieve")
        try await a.line("relieved")
        a.send("acquire l x exclusive")
        try await a.granted("l")
        try await a.kill()
    }

    @Test func `With a full disk new claims fail, and releases and hand-overs go on`() async throws {
        let mount = room.directory.path + "/mount"
        mkdir(mount, 0o700)
        guard Self.run(["/bin/mount", "-t", "tmpfs", "-o", "size=256k,mode=700", "tmpfs", mount]) else {
            try skipTest("needs root, and the right to mount a file system")
        }
        defer { _ = Self.run(["/bin/umount", "-l", mount]) }
        let (a, b) = (try FileStore(directory: mount + "/d"), try FileStore(directory: mount + "/d"))
        let (one, two) = (try claim("x"), try claim("x"))
        _ = try await a.take(one)
        let waiter = try await b.queue(two)
        Files.write([UInt8](repeating: 1, count: 300_000), to: mount + "/filler")
        let error = try await #require(throws: LockError.self) { try await a.acquire(try claim("y")) }
        #expect(error.failure.contains("No space left") && error.failure.contains("free some space"))
        #expect(try await a.release(one) == .removed)
        #expect(try await waiter.value.grant != nil)
        #expect(try await b.release(two) == .removed)
        unlink(mount + "/filler")
        _ = try await a.take(try claim("y"))
        await a.close()
        await b.close()
        #expect(Self.run(["/bin/mount", "-o", "remount,ro", mount]))
        await #expect(throws: LockError.self) { try await FileStore(directory: mount + "/d").acquire(try claim("x")) }
        let readOnly = await #expect(throws: LockError.self) {
            try await FileStore(directory: mount + "/new").acquire(try claim("x"))
        }
        #expect(readOnly?.description.contains("read-only") == true)
    }

    private static func run(_ words: [String]) -> Bool {
        var arguments = words.map { strdup($0) } + [nil]
        defer { for argument in arguments { free(argument) } }
        var pid = pid_t()
        guard geteuid() == 0, posix_spawn(&pid, words[0], nil, nil, &arguments, environ) == 0 else { return false }
        var status: Int32 = 0
        return waitpid(pid, &status, 0) == pid && status == 0
    }
}
