#if os(Linux)
    import DistributedLocks
    import SystemCLibrary
    import TestSupport
    import Testing

    @testable import DLockCommands

    /// The store's event loop and a thread take turns at the input of `dlock serve`. Each test runs in a child process,
    /// since it replaces standard input.
    @Suite(.timeLimit(.minutes(10))) struct RequestInputTests {
        @Test func `After a line for the thread the loop reads on, and no line is lost at the end`() async {
            await #expect(processExitsWith: .success) {
                let scene = try InputScene()
                async let ended: Void = scene.read()
                try scene.write(1)
                try await scene.waitFor([1])
                try scene.write(2, padding: RequestLines.quickLineBytes)
                try await scene.waitFor([1, 2])
                try scene.write(3)
                try scene.write(4, padding: RequestLines.quickLineBytes)
                try scene.write(5)
                scene.closeInput()
                try await ended
                #expect(scene.received.withLock { $0 } == [1, 2, 3, 4, 5])
                #expect(scene.loop.calls.withLock { $0 } == 3)
            }
        }

        // These two are not cases of one test, since an exit test cannot capture a value in Swift 6.2.
        @Test func `Nothing is read while the owner is behind, until it catches up`() async {
            await #expect(processExitsWith: .success) { try await readWhileOwnerIsBehind(catchesUp: true) }
        }

        @Test func `Nothing is read while the owner is behind, until it closes the input`() async {
            await #expect(processExitsWith: .success) { try await readWhileOwnerIsBehind(catchesUp: false) }
        }
    }

    private func readWhileOwnerIsBehind(catchesUp: Bool) async throws {
        let scene = try InputScene()
        scene.isPaused.withLock { $0 = true }
        async let ended: Void = scene.read()
        try scene.write(1)
        try await scene.waitFor([1])
        try scene.write(2)
        let polls = scene.polls.withLock { $0 }
        try await waitUntil("the pause") { scene.polls.withLock { $0 } > polls + 2 }
        #expect(scene.received.withLock { $0 } == [1])
        if catchesUp {
            scene.isPaused.withLock { $0 = false }
            try await scene.waitFor([1, 2])
            try await waitUntil("the loop") { scene.loop.calls.withLock { $0 } == 2 }
        }
        scene.closeInput()
        try await ended
        #expect(scene.received.withLock { $0 } == [1, 2])
    }

    /// Standard input is a socket, and the test writes `release` requests to its other end.
    private final class InputScene: Sendable {
        let loop = ThreadLoop()
        let received = Shared<[Int]>([])
        let isPaused = Shared(false)
        /// How often `isPaused` was asked.
        let polls = Shared(0)
        private let writingEnd: Int32

        init() throws {
            var ends: [Int32] = [-1, -1]
            #if canImport(Glibc)
                let type = Int32(SOCK_STREAM.rawValue)
            #else
                let type = SOCK_STREAM
            #endif
            try #require(socketpair(AF_UNIX, type, 0, &ends) == 0)
            try #require(dup2(ends[0], STDIN_FILENO) == STDIN_FILENO)
            writingEnd = ends[1]
        }

        func read() async throws {
            let input = RequestInput(
                from: try ServeOwner(processID: getpid()),
                pausingWhile: { [self] in
                    polls.withLock { $0 += 1 }
                    return isPaused.withLock { $0 }
                },
                receive: { [self] request in
                    guard case .release(let id, _) = request else { return }
                    received.withLock { $0.append(Int(id)) }
                }
            )
            try await input.read(on: loop) {}
        }

        func write(_ id: Int, padding: Int = 0) throws {
            let line = #"{"op":"release","id":\#(id)}\#(String(repeating: " ", count: padding))\#n"#
            try #require(SystemCLibrary.write(writingEnd, line, line.utf8.count) == line.utf8.count)
        }

        func waitFor(_ expected: [Int]) async throws {
            try await waitUntil("\(expected)") { received.withLock { $0 } == expected }
        }

        func closeInput() {
            shutdown(writingEnd, Int32(SHUT_WR))
        }
    }

    /// Stands for an event loop, since these tests are also built without SwiftNIO.
    private final class ThreadLoop: EventLoopAccess {
        let calls = Shared(0)

        func enqueue(_ job: consuming ExecutorJob) { globalConcurrentExecutor.enqueue(job) }

        func execute(_ action: @escaping @Sendable () -> Void) { action() }

        func read(_ descriptor: Int32, _ receive: @escaping @Sendable (ArraySlice<UInt8>) -> Bool) async {
            calls.withLock { $0 += 1 }
            await BlockingThread.perform {
                var buffer = [UInt8](repeating: 0, count: 16_384)
                while true {
                    let count = SystemCLibrary.read(descriptor, &buffer, buffer.count)
                    guard count > 0, receive(buffer[..<count]) else { return }
                }
            }
        }
    }
#endif
