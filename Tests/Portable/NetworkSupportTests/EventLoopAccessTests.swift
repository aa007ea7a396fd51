#if os(Linux)
    import NIOCore
    import NetworkSupport
    import SystemCLibrary
    import TestSupport
    import Testing

    /// An event loop of SwiftNIO reads a pipe or a socket for `dlock serve`, and hands it back without losing a byte.
    @Suite(.timeLimit(.minutes(10))) struct EventLoopAccessTests {
        private struct Input {
            let reading: Int32
            let writing: Int32

            init(isSocket: Bool) throws {
                var ends: [Int32] = [-1, -1]
                #if canImport(Glibc)
                    let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
                #else
                    let type = SOCK_STREAM | SOCK_CLOEXEC
                #endif
                try #require((isSocket ? socketpair(AF_UNIX, type, 0, &ends) : pipe(&ends)) == 0)
                reading = ends[0]
                writing = ends[1]
            }

            var blocks: Bool { fcntl(reading, F_GETFL) & O_NONBLOCK == 0 }
        }

        private let loop = EventLoopExecutor(EventLoops.next())

        /// The input has ended before the first read, so SwiftNIO would read all of it at once.
        @Test(arguments: [true, false])
        func `A reader that stops gets nothing more, and the next one gets the rest`(isSocket: Bool) async throws {
            let input = try Input(isSocket: isSocket)
            defer { close(input.reading) }
            let sent = (0..<40_000).map { UInt8($0 % 251) }
            try #require(write(input.writing, sent, sent.count) == sent.count)
            close(input.writing)
            let reads = Shared<[ArraySlice<UInt8>]>([])
            await loop.read(input.reading) { bytes in
                reads.withLock { $0.append(bytes) }
                return false
            }
            #expect(reads.withLock { $0.count } == 1)
            await loop.read(input.reading) { bytes in
                reads.withLock { $0.append(bytes) }
                return true
            }
            #expect(reads.withLock { Array($0.joined()) } == sent)
            #expect(input.blocks)
        }

        @Test(arguments: [true, false])
        func `A cancellation ends the reading, and both ends keep their flags`(isSocket: Bool) async throws {
            let input = try Input(isSocket: isSocket)
            defer { for end in [input.reading, input.writing] { close(end) } }
            let isOnLoop = Shared(false)
            let reading = Task { [loop] in
                await loop.read(input.reading) { _ in
                    isOnLoop.withLock { $0 = loop.eventLoop.inEventLoop }
                    return true
                }
            }
            try #require(write(input.writing, "?", 1) == 1)
            try await waitUntil("a read on the loop") { isOnLoop.withLock { $0 } }
            #expect(fcntl(input.writing, F_GETFL) & O_NONBLOCK == 0)
            reading.cancel()
            await reading.value
            #expect(input.blocks)
        }
    }
#endif
