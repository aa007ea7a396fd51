import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import DLockCommands

/// What `dlock serve` does for the program that hosts a client: its exit, its load, its log and its tests.
struct ServeHostTests {
    @Test func `At the end of a container, the store frees the locks a second later`() async throws {
        let scene = ServeScene()
        scene.acquire(1, #""names":["a"],"one_of":["x"]"#)
        scene.once(2, #""slot":"v1""#)
        for id: Int64 in [1, 2] { #expect(await scene.reaches("held", for: id)) }
        // A close would also close the store of the rival.
        try scene.store.keepInjecting(.stalledReply, into: [.releaseLater])
        let closing = Task { await scene.session.close(defersReleases: true) }
        await scene.clock.advance(by: .zero)
        await scene.clock.advance(by: .milliseconds(999))
        for name in ["a", "a:pool:x", "job"] { #expect(try await scene.holders(of: name).count == 1, "\(name)") }
        await scene.clock.advance(by: .milliseconds(2))
        for name in ["a:pool:x", "job"] { #expect(try await scene.holders(of: name).isEmpty, "\(name)") }
        scene.store.heal()
        scene.store.resume()
        await closing.value
    }

    @Test func `The waiters of one name leave a part of the limit to other names`() async throws {
        let scene = ServeScene(limit: 20)
        for id in Int64(0)..<20 { scene.acquire(id) }
        for id in Int64(20)..<23 { scene.acquire(id, #""names":["user-\#(id)"]"#) }
        await scene.clock.advance(by: .zero)
        let stories = (Int64(17)..<23).map { scene.story(of: $0) }
        #expect(stories == [[], ["invalid"], ["invalid"], ["held"], ["held"], ["invalid"]])
        #expect(scene.lastLine(of: 18).contains("too_many_requests"))
        await scene.session.close()
    }

    @Test func `Failing renewals cause one warning in an outage`() async throws {
        let scene = ServeScene()
        scene.acquire(1)
        scene.acquire(2, #""names":["b"]"#)
        #expect(await scene.reaches("held", for: 2))
        scene.store.cutOff()
        await scene.clock.advance(by: .seconds(20))
        #expect(scene.warnings.map { $0.contains("is failing") } == [true])
        scene.store.reconnect()
        await scene.session.close()
    }

    private func simulate(_ id: Int64, _ fields: String, in scene: ServeScene, gives word: String = "ended") async {
        scene.send(#"{"op":"simulate","id":\#(id),\#(fields)}"#)
        #expect(await scene.reaches(word, for: id), "\(fields)")
    }

    @Test func `A simulated date decides the period, and ends no lease`() async throws {
        let scene = ServeScene(simulates: true)
        // A second before midnight, when a real job would wait.
        await simulate(1, #""time_seconds":86399"#, in: scene)
        scene.acquire(2)
        for (id, day) in [(Int64(10), "1970-01-01"), (20, "1970-01-02")] {
            scene.once(id, #""each":"day""#)
            #expect(await scene.reaches("held", for: id))
            #expect(scene.grant(of: id)?.periodStart?.hasPrefix(day) == true)
            scene.release(id, .succeeded)
            #expect(await scene.reaches("held", "ended", for: id))
            await simulate(id + 1, #""advance_seconds":86400"#, in: scene)
        }
        #expect(scene.story(of: 2) == ["held"])
        await scene.session.close()
    }

    @Test func `A simulated holder fails each wait at once, and a simulated loss comes before its answer`() async throws
    {
        let scene = ServeScene(simulates: true)
        await simulate(1, #""action":"busy","names":["a"]"#, in: scene)
        scene.acquire(2)
        scene.acquire(3, #""names":["b","a"],"timeout_seconds":0"#)
        scene.once(4, #""slot":"v1""#, name: "a")
        for (id, word) in [(2, "timed_out"), (3, "busy"), (4, "timed_out")] {
            #expect(await scene.reaches(word, for: Int64(id)))
        }
        await simulate(5, #""action":"lose","names":["a"]"#, in: scene, gives: "invalid")
        await simulate(6, #""action":"free","names":["a"]"#, in: scene)
        scene.acquire(7)
        #expect(await scene.reaches("held", for: 7))
        await simulate(8, #""action":"busy","names":["a"]"#, in: scene, gives: "invalid")
        await simulate(9, #""action":"lose","names":["a"]"#, in: scene)
        #expect(scene.story(of: 7) == ["held", "lost revoked", "released"])
        #expect(scene.events.last?.id == 9)
        await scene.session.close()
    }

    @Test func `A real store cannot be controlled`() async throws {
        let scene = ServeScene()
        await simulate(1, #""action":"lose","names":["a"]"#, in: scene, gives: "invalid")
        #expect(scene.message(of: 1)?.contains("--simulate") == true)
        await scene.session.close()
    }
}
