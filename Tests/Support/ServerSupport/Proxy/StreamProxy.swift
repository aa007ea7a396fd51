import Foundation
import Glibc
import Synchronization

/// Stands between two processes that talk over a connection, and loses their bytes without a word, as a broken network
/// does.
///
/// While it is stalled, connections stay, and new ones are taken, but nothing gets through: no bytes, no end of the
/// stream. It takes connections even if no server listens at the other side, and closes them at once.
package final class StreamProxy: Sendable {
    package enum Direction: Sendable, CaseIterable {
        /// From who has connected.
        case forth
        /// To who has connected.
        case back
    }

    private struct State {
        var listener: Int32?
        var stalled: Set<Direction> = []
        /// Both ends of every connection.
        var connections: [Int: (Int32, Int32)] = [:]
        var accepted = 0
    }

    /// The port to connect to.
    package let port: Int
    private let roundTrip: Duration
    private let change: @Sendable ([UInt8]) -> [UInt8]
    private let state = Mutex(State())

    /// Starts one. It runs until ``end()``.
    ///
    /// - Parameters:
    ///   - target: The port to which connections are passed on.
    ///   - host: The address at which it listens.
    ///   - roundTrip: The round-trip time that it adds. Bytes that are sent together arrive together.
    ///   - change: Gets the first bytes from who connects, and says what is passed on instead.
    /// - Throws: If there is no port.
    package init(
        to target: Int,
        at host: String = "127.0.0.1",
        roundTrip: Duration = .zero,
        change: @escaping @Sendable ([UInt8]) -> [UInt8] = { $0 }
    ) throws {
        port = try Descriptors.freePort()
        self.roundTrip = roundTrip
        self.change = change
        let listener = try Descriptors.listen(port, at: host)
        state.withLock { $0.listener = listener }
        Descriptors.acceptAll(listener) { [self] client in
            if let server = try? Descriptors.connect(target) { adopt(client, server) } else { close(client) }
        }
    }

    /// Holds all bytes back in these directions, from now on; in both, if none is named.
    package func stall(_ directions: Direction...) {
        state.withLock { $0.stalled.formUnion(directions.isEmpty ? Direction.allCases : directions) }
    }

    /// Ends ``stall(_:)``: everything that was held back is delivered.
    package func flow() {
        state.withLock { $0.stalled = [] }
    }

    /// Cuts all connections, and takes no more.
    package func end() {
        state.withLock { state in
            // Wakes the thread that accepts, which closes it.
            if let listener = state.listener { shutdown(listener, Int32(SHUT_RDWR)) }
            state.listener = nil
            state.stalled = []
            for (client, server) in state.connections.values {
                shutdown(client, Int32(SHUT_RDWR))
                shutdown(server, Int32(SHUT_RDWR))
            }
        }
    }

    // MARK: Connections

    private func adopt(_ client: Int32, _ server: Int32) {
        let number = state.withLock { state in
            state.accepted += 1
            state.connections[state.accepted] = (client, server)
            // It can have been ended meanwhile.
            if state.listener == nil { shutdown(client, Int32(SHUT_RDWR)) }
            return state.accepted
        }
        Thread.detachNewThread { [self] in
            let back = DispatchGroup()
            back.enter()
            Thread.detachNewThread {
                self.pump(.back, from: server, to: client)
                back.leave()
            }
            pump(.forth, from: client, to: server)
            back.wait()
            state.withLock { state in
                state.connections[number] = nil
                close(client)
                close(server)
            }
        }
    }

    private func pump(_ direction: Direction, from source: Int32, to target: Int32) {
        var isFirst = direction == .forth
        let line = roundTrip > .zero ? DelayLine(to: target, roundTrip: roundTrip) : nil
        while true {
            var bytes = Descriptors.receive(from: source)
            while isStalled(direction) { usleep(500) }
            guard !bytes.isEmpty else { break }
            if isFirst { bytes = change(bytes) }
            isFirst = false
            if let line {
                line.send(bytes)
            } else if !Descriptors.send(bytes, to: target) {
                break
            }
        }
        line?.drain()
        shutdown(source, Int32(SHUT_RD))
        shutdown(target, Int32(SHUT_WR))
    }

    private func isStalled(_ direction: Direction) -> Bool {
        state.withLock { $0.stalled.contains(direction) }
    }
}
