import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import DLockCommands

/// `dlock serve` takes numbered lock requests from one process, its owner. Requests for one name must reach the store
/// in the order in which the owner sent them, so each waits for its turn: the store's answer to the one before it. A
/// try is a request with a timeout of zero.
///
/// `ServeScene` runs a session on an in-memory store with a manual clock. `story(of:)` lists the events of a request in
/// words, and `reaches` waits until they are exactly the given ones. A stalled call stays on its way until
/// `store.resume()`.
struct RequestOrderTests {
    private static let attempt = #""names":["a"],"timeout_seconds":0"#

    /// A scene in which the store has not yet received request 1.
    private func stalledScene() async throws -> ServeScene {
        let scene = ServeScene()
        try scene.store.inject(.stalledRequest, into: .acquire)
        scene.acquire(1)
        await scene.clock.advance(by: .milliseconds(1))
        return scene
    }

    @Test func `Later requests wait for a slow one, and are granted in their order`() async throws {
        let scene = try await stalledScene()
        scene.acquire(2)
        scene.acquire(3, #""names":["a"],"shared":true"#)
        scene.acquire(4, Self.attempt)
        await scene.clock.advance(by: .seconds(1))
        #expect(scene.events.isEmpty)
        scene.store.resume()
        #expect(await scene.reaches("busy", for: 4))
        for id: Int64 in 1...3 {
            #expect(await scene.reaches("held", for: id))
            scene.release(id)
        }
        await scene.session.close()
        #expect(scene.session.turns.isEmpty)
    }

    @Test(arguments: [#""names":["b"]"#, #""names":["a","b"]"#, #""names":["a"],"one_of":["0"]"#])
    func `Other names, groups and pools do not wait for a slow request`(fields: String) async throws {
        let scene = try await stalledScene()
        scene.acquire(2, fields)
        #expect(await scene.reaches("held", for: 2))
        scene.store.resume()
        await scene.session.close()
    }

    @Test func `A request that is withdrawn before its turn ends at once, and keeps the order`() async throws {
        let scene = try await stalledScene()
        scene.acquire(2)
        scene.acquire(3)
        scene.release(2)
        #expect(await scene.reaches("ended", for: 2))
        await scene.clock.advance(by: .seconds(1))
        #expect(scene.story(of: 3) == [])
        scene.store.resume()
        #expect(await scene.reaches("held", for: 1))
        scene.release(1)
        #expect(await scene.reaches("held", for: 3))
        await scene.session.close()
    }

    /// If the try overtook the release, it would find the lock busy.
    @Test func `A try waits for the owner's release of the name`() async throws {
        let scene = ServeScene()
        scene.acquire(1)
        #expect(await scene.reaches("held", for: 1))
        try scene.store.inject(.stalledRequest, into: .release)
        scene.release(1)
        scene.acquire(2, Self.attempt)
        await scene.clock.advance(by: .seconds(1))
        #expect(scene.story(of: 2) == [])
        scene.store.resume()
        #expect(await scene.reaches("held", for: 2))
        await scene.session.close()
    }

    @Test func `Requests behind an unanswered one each end at their own timeout`() async throws {
        let scene = try await stalledScene()
        scene.acquire(2, #""names":["a"],"timeout_seconds":1"#)
        scene.acquire(3, Self.attempt)
        await scene.clock.advance(by: .seconds(2))
        #expect(scene.story(of: 2) == ["unreachable"])
        #expect(scene.story(of: 3) == [])
        await scene.clock.advance(by: .seconds(4))
        #expect(scene.story(of: 3) == ["unreachable"])
        scene.store.resume()
        #expect(await scene.reaches("held", for: 1))
        await scene.session.close()
    }

    @Test func `The wait for the turn counts towards the timeout`() async throws {
        let scene = try await stalledScene()
        scene.acquire(2, #""names":["a"],"timeout_seconds":3"#)
        await scene.clock.advance(by: .seconds(2))
        scene.store.resume()
        #expect(await scene.reaches("held", for: 1))
        await scene.clock.advance(by: .seconds(1))
        #expect(await scene.reaches("timed_out", for: 2))
        #expect(scene.message(of: 2)?.hasPrefix("timed out after 3 s") == true)
        await scene.session.close()
    }

    @Test func `A request that never gets its turn times out, if the store answers earlier ones`() async throws {
        let scene = try await stalledScene()
        scene.acquire(2)
        scene.acquire(3, #""names":["a"],"timeout_seconds":1"#)
        try scene.store.inject(.stalledRequest, into: .acquire)
        scene.store.resume()
        #expect(await scene.reaches("held", for: 1))
        await scene.clock.advance(by: .seconds(1))
        #expect(await scene.reaches("timed_out", for: 3))
        #expect(scene.message(of: 3)?.hasSuffix("1 ahead in the queue") == true)
        scene.store.resume()
        await scene.session.close()
    }

    /// A burst of tries for a busy lock would otherwise cost a round trip each. Request 6, without a try mode, is one
    /// that waits. Each answer returns the ids that may be sent next.
    @Test func `Only after a refusal are tries of one mode sent together`() throws {
        let name = try LockName(bytes: Array("a".utf8))
        let now = LeaseClock.Instant(offset: .zero)
        var order = RequestOrder()
        let modes: [LockMode?] = [.exclusive, .exclusive, .exclusive, .exclusive, .shared, nil]
        for (id, mode) in zip(Int64(1)..., modes) {
            let admission = order.add(RequestOrder.Entry(id: id, tryMode: mode), for: name)
            #expect(admission == (id == 1 ? .alone : .later))
        }
        let admitted = [
            order.answered(1, for: name, at: now),
            order.refused(2, for: name, at: now),
            order.refused(4, for: name, at: now),
            order.refused(3, for: name, at: now),
            order.refused(5, for: name, at: now),
        ]
        #expect(admitted == [[2], [3, 4], [], [5], [6]])
    }
}
