import DistributedLocks
import ServerSupport
import SystemCLibrary
import Testing

@testable import TestSupport

@Suite(.serialized) struct FileStoreProcessTests {
    private let room: StoreRoom

    init() throws {
        room = try StoreRoom()
    }

    /// Starts processes that wait for `x` one after the other; the first one has it.
    private func line(_ count: Int, _ modes: [String] = []) async throws -> [PeerProcess] {
        var probes: [PeerProcess] = []
        for index in 0..<count {
            let probe = try PeerProcess(room)
            try await probe.acquire("k", "x", index < modes.count ? modes[index] : "exclusive")
            probes.append(probe)
        }
        try await probes[0].granted("k")
        return probes
    }

    @Test func `The end of the holder's process hands the lock to the first waiter`() async throws {
        let probes = try await line(3)
        let first = try await probes[0].granted("k")
        try await probes[0].kill()
        let second = try await probes[1].granted("k")
        #expect(second > first)
        #expect(probes[2].written("granted") == nil)
        try await probes[1].kill()
        #expect(try await probes[2].granted("k") > second)
    }

    @Test(arguments: [0, 600])
    func `A waiter learns of the holder's end, with an earlier watch still open or closed`(_ pause: Int) async throws {
        let (a, b) = (try PeerProcess(room), try PeerProcess(room))
        try await a.acquire("a1", "x")
        try await a.granted("a1")
        try await b.acquire("b1", "x")
        a.send("release a1")
        try await b.granted("b1")
        try await a.acquire("a2", "x")
        b.send("release b1")
        let last = try await a.granted("a2")
        // A watch stays open for a quarter of a second after it was needed.
        try await Task.sleep(for: .milliseconds(pause))
        try await b.acquire("b2", "x")
        // Past the beats after which a wait that has lasted so long looks at its file once, whatever it watches.
        try await Task.sleep(for: .milliseconds(400))
        try await a.kill()
        #expect(try await b.granted("b2") > last)
    }

    @Test func `Waiters of several processes are served in the order in which they came`() async throws {
        let probes = try await line(6)
        for index in 1..<6 {
            #expect(probes[index...].allSatisfy { $0.written("granted") == nil })
            probes[index - 1].send("release k")
            try await probes[index].granted("k")
        }
    }

    @Test func `A release wakes one process and leaves the others asleep`() async throws {
        let probes = try await line(5)
        // Let them all set up their watches.
        try await waitUntilAsleep(probes, for: .milliseconds(300))
        let before = probes.map(\.contextSwitches)
        probes[0].send("release k")
        try await probes[1].granted("k")
        try await probes[0].line("released k")
        for index in 2..<5 { #expect(probes[index].contextSwitches - before[index] < 8, "process \(index)") }
    }

    @Test(arguments: [[2], [1], [1, 2, 3], [3, 2], [4]])
    func `Waiters that are killed in the middle of the queue are passed over`(_ victims: [Int]) async throws {
        let probes = try await line(6)
        for victim in victims { try await probes[victim].kill() }
        probes[0].send("release k")
        for index in 1..<6 where !victims.contains(index) {
            try await probes[index].granted("k")
            probes[index].send("release k")
        }
        try await waitUntil("idle") {
            let store = try room.store()
            defer { Task { await store.close() } }
            return try await store.list().isEmpty
        }
    }

    @Test func `The holder and the waiters next to it are killed at the same time`() async throws {
        let probes = try await line(6)
        for victim in [0, 1, 2, 4] { probes[victim].signal(SIGKILL) }
        try await probes[3].granted("k")
        try await probes[3].kill()
        try await probes[5].granted("k")
    }

    @Test func `A writer gets its turn when one reader has released and the other has been killed`() async throws {
        let probes = try await line(4, ["shared", "shared", "exclusive", "shared"])
        try await probes[1].granted("k")
        try await probes[1].kill()
        #expect(probes[2].written("granted") == nil)
        probes[0].send("release k")
        try await probes[2].granted("k")
        try await probes[2].kill()
        try await probes[3].granted("k")
    }

    @Test func `A killed holder of a permit makes room for the next`() async throws {
        let probes = try await line(4, ["2", "2", "2", "2"])
        try await probes[1].granted("k")
        try await probes[1].kill()
        try await probes[2].granted("k")
        #expect(probes[3].written("granted") == nil)
        try await probes[0].kill()
        try await probes[3].granted("k")
    }

    @Test func `A stopped waiter takes its turn when it goes on; one that is killed while stopped does not`()
        async throws
    {
        let probes = try await line(4)
        probes[1].signal(SIGSTOP)
        probes[2].signal(SIGSTOP)
        probes[0].send("release k")
        try await probes[0].line("released k")
        try await probes[2].kill()
        #expect(probes[3].written("granted") == nil)
        probes[1].signal(SIGCONT)
        try await probes[1].granted("k")
        probes[1].send("release k")
        try await probes[3].granted("k")
    }

    @Test(arguments: [false, true])
    func `The holder learns that it was cut off by force if the file is removed, or made anew, before it looks`(
        _ isMadeAnew: Bool
    ) async throws {
        let holder = try await line(1)[0]
        // Past the beats after which the holder watches the place of its file.
        try await Task.sleep(for: .milliseconds(400))
        try await stop(holder)
        let store = try room.store()
        #expect(try await store.forceRelease(LockName("x"), from: .any).count == 1)
        await store.close()
        #expect(!Files.entries(room.path).contains(LockFileName.encode(try LockName("x"))))
        let next = try room.store()
        if isMadeAnew { _ = try await next.take(try claim("x"), .none) }
        holder.signal(SIGCONT)
        try await holder.line("lost k it was released by force")
        await next.close()
    }

    /// Waits until no thread of a store has run for a while. The runtime's own threads wake every second.
    private func waitUntilAsleep(_ probes: [PeerProcess], for duration: Duration) async throws {
        var last: [Int] = []
        var lastChange = ContinuousClock.now
        try await waitUntil("idle threads") {
            let switches = probes.map { $0.contextSwitches(of: "FileStore") }
            if switches != last { lastChange = .now }
            last = switches
            return lastChange.duration(to: .now) >= duration
        }
    }

    /// Stops a process, and waits until all its threads stand still.
    private func stop(_ process: PeerProcess) async throws {
        process.signal(SIGSTOP)
        let threads = "/proc/\(process.pid)/task"
        try await waitUntil("stopped") {
            Files.entries(threads).allSatisfy { thread in
                let words = String(
                    decoding: Files.contents("\(threads)/\(thread)/stat"),
                    as: UTF8.self
                )
                return words.contains(") T ")
            }
        }
    }

    @Test func `A forced release is noticed even if its process is killed right after the change`()
        async throws
    {
        let (holder, waiter) = (try PeerProcess(room), try PeerProcess(room))
        try await holder.acquire("k", "x")
        try await holder.granted("k")
        let pipes = room.path + "/sessions/"
        let ofHolder = try #require(Files.entries(pipes).first { $0.hasSuffix(".wake") })
        try await waiter.acquire("k", "x")
        let ofWaiter = try #require(Files.entries(pipes).first { $0.hasSuffix(".wake") && $0 != ofHolder })
        // Neither reads its pipe, so that the messages can be taken out of it.
        for process in [holder, waiter] { try await stop(process) }
        let store = try room.store()
        #expect(try await store.forceRelease(LockName("x"), from: .any).count == 1)
        for pipe in [ofHolder, ofWaiter] {
            let file = open(pipes + pipe, O_RDWR | O_NONBLOCK | O_CLOEXEC)
            defer { close(file) }
            var bytes = [UInt8](repeating: 0, count: 4_096)
            let count = read(file, &bytes, bytes.count)
            let messages = stride(from: 0, to: max(count, 0), by: WakeMessage.size).compactMap {
                WakeMessage(bytes[$0..<$0 + WakeMessage.size])
            }
            // Others may be from before.
            let first = try #require(messages.first { [.review, .revoked, .granted].contains($0.kind) })
            #expect(first.kind == .review && messages.contains { [.revoked, .granted].contains($0.kind) })
            // The one that comes before the change; a killed process would not have sent the others.
            #expect(write(file, first.bytes, WakeMessage.size) == WakeMessage.size)
        }
        for process in [holder, waiter] { process.signal(SIGCONT) }
        try await holder.line("lost k it was released by force")
        try await waiter.granted("k")
        await store.close()
    }

    @Test func `Between two events neither the holder nor a waiter uses processor time`() async throws {
        let probes = try await line(3)
        try await waitUntilAsleep(probes, for: .seconds(3))
        #expect(probes.allSatisfy { $0.contextSwitches(of: "FileStore") > 0 }, "the threads were found")
        probes[0].send("release k")
        try await probes[1].granted("k")
    }

    @Test(arguments: [4, 6, 8, 10, 12, 14, 16, 20, 24, 40])
    func `A process with few descriptors gets an error, and does not crash`(_ limit: Int) async throws {
        let probe = "\(ProbeProcess.executable) \(room.path) stress x 3"
        let process = try PeerProcess(["/bin/sh", "-c", "ulimit -n \(limit); exec \(probe) 2> /dev/null"])
        let status = try await process.status()
        #expect(status & 0x7F == 0, "ended by a signal")
        #expect(limit < 40 || status == 0)
        if status != 0, let reason = process.written("failed: ") { #expect(reason.contains("ulimit -n")) }
    }

    @Test func `Thousands of cycles leave no descriptor and no thread behind`() async throws {
        let probe = try PeerProcess(room, ["leaks", "x", "300"])
        let words = try await probe.line("leaks ").split(separator: " ").compactMap { Int($0) }
        #expect(words.count == 4)
        #expect(words[0] == words[1] && words[2] == 0 && words[3] == 0, "\(words)")
        #expect(try await probe.status() == 0)
        #expect(Files.entries(room.path + "/sessions").isEmpty)
    }
}

extension PeerProcess {
    /// How often its threads have been put to sleep or interrupted, or 0 where the system does not say.
    fileprivate var contextSwitches: Int { contextSwitches(of: nil) }

    /// How often its threads of this name, or all of them, have been put to sleep.
    fileprivate func contextSwitches(of name: String?) -> Int {
        Files.entries("/proc/\(pid)/task").reduce(0) { sum, task in
            let comm = Files.contents("/proc/\(pid)/task/\(task)/comm")
            if let name, comm != Array((name + "\n").utf8) { return sum }
            let text = String(decoding: Files.contents("/proc/\(pid)/task/\(task)/status"), as: UTF8.self)
            return text.split(separator: "\n").filter { $0.hasPrefix("voluntary_ctxt_switches:") }
                .compactMap { Int($0.split(separator: "\t").last ?? "") }.reduce(sum, +)
        }
    }
}
