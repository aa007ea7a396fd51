import Testing

@testable import NetworkSupport

@Suite struct ConnectionPlanTests {
    private typealias Script = PlanScript

    // MARK: A round

    @Test func `Every name is looked up, and no connection is opened before an address is known`() {
        var script = Script("a", "b")
        #expect(script.nextWake == nil)
        #expect(script.start() == ["resolve a:1", "resolve b:1"])
        #expect(script.start().isEmpty)
        #expect(script.resolve("b", "10.0.0.2") == ["open 1 10.0.0.2"])
        #expect(script.resolve("b", "10.0.0.3").isEmpty, "a name is looked up once a round")
    }

    @Test func `An address that fails gives way to the next at once`() {
        var script = Script("a")
        _ = script.start()
        #expect(script.resolve("a", "10.0.0.1", "10.0.0.2", "10.0.0.3") == ["open 1 10.0.0.1"])
        #expect(script.fail(1) == ["open 2 10.0.0.2"])
        #expect(script.open(2) == ["greet 2"])
        #expect(script.fail(2) == ["open 3 10.0.0.3"])
    }

    @Test func `An address that is silent holds up the next for a quarter of a second`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2")
        #expect(script.wait(249).isEmpty && script.nextWake == 250)
        #expect(script.wake() == ["open 2 10.0.0.2"])
        #expect(script.open(2) == ["greet 2"])
        #expect(script.greet(2) == ["drop 1"])
        #expect(script.nextWake == nil)
    }

    @Test func `An address that fails gives way at once, also while another one is silent`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2", "10.0.0.3")
        #expect(script.wake() == ["open 2 10.0.0.2"])
        #expect(script.fail(2) == ["open 3 10.0.0.3"])
    }

    @Test func `A server that takes the connection and does not answer holds up the next as long`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2")
        _ = script.open(1)
        #expect(script.wake() == ["open 2 10.0.0.2"] && script.now == 250)
        #expect(script.open(2) == ["greet 2"])
        #expect(script.greet(1) == ["drop 2"], "the first that is greeted wins")
    }

    @Test func `The names take turns, and of each the versions of IP`() {
        var script = Script("a", "b")
        _ = script.start()
        var opened = script.resolve("a", "::1", "::2", "10.0.0.1")
        _ = script.resolve("b", "10.0.0.2", "10.0.0.3")
        for attempt in 1...4 { opened += script.fail(attempt) }
        #expect(opened == ["open 1 ::1", "open 2 10.0.0.2", "open 3 10.0.0.1", "open 4 10.0.0.3", "open 5 ::2"])
    }

    @Test func `Two names of one server are one address each time`() {
        var script = Script("a", "b")
        _ = script.start()
        #expect(script.resolve("a", "10.0.0.1", "10.0.0.1") == ["open 1 10.0.0.1"])
        _ = script.resolve("b", "10.0.0.2")
        #expect(script.fail(1) == ["open 2 10.0.0.2"])
        #expect(script.fail(2) == ["round failed: b:1 (10.0.0.2): gone"])
    }

    @Test func `An attempt to open has its time`() {
        var script = Script.opening("10.0.0.1")
        #expect(script.nextWake == 2_000)
        #expect(script.wake() == ["drop 1", "round failed: a:1 (10.0.0.1): no answer within 2 s"])
        #expect(script.open(1) == ["drop 1"], "it is of no use now")
    }

    @Test func `A resolver that hangs ends its round, and an answer of an earlier round does not count`() {
        var script = Script("a")
        _ = script.start()
        #expect(script.wake() == ["round failed: a:1: the DNS lookup took longer than 2 s"])
        #expect(script.now == 2_000)
        #expect(script.wake() == ["resolve a:1"])
        #expect(script.resolve("a", round: 1, "10.0.0.1").isEmpty)
        #expect(script.resolve("a", round: 2, "10.0.0.2") == ["open 1 10.0.0.2"])
    }

    // MARK: Servers that are greeted one after the other

    @Test func `No server is greeted while another one is`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2", "10.0.0.3", greetsOneByOne: true)
        #expect(script.wake() == ["open 2 10.0.0.2"])
        #expect(script.open(1) == ["greet 1"])
        #expect(script.open(2).isEmpty)
        #expect(script.wait(100).isEmpty, "no address is opened meanwhile either")
        #expect(script.fail(1) == ["greet 2"])
        #expect(script.fail(2) == ["open 3 10.0.0.3"])
        #expect(script.open(3) == ["greet 3"] && script.greet(3).isEmpty)
    }

    @Test func `A greeted server that is silent gives way to the next one after a quarter of a second`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2", "10.0.0.3", greetsOneByOne: true)
        #expect(script.open(1) == ["greet 1"])
        #expect(script.wake() == ["open 2 10.0.0.2"] && script.now == 250)
        #expect(script.open(2) == ["drop 1", "greet 2"])
        #expect(script.greet(1).isEmpty, "the first server no longer counts")
        #expect(script.wake() == ["open 3 10.0.0.3"] && script.now == 500)
        #expect(script.greet(2) == ["drop 3"])
    }

    @Test func `A connection that was open before is greeted as soon as the server before it was silent for too long`()
    {
        var script = Script.opening("10.0.0.1", "10.0.0.2", greetsOneByOne: true)
        _ = script.wake()
        _ = script.open(1)
        _ = script.open(2)
        #expect(script.wake() == ["drop 1", "greet 2"] && script.now == 500)
        #expect(script.nextWake == nil, "the last server has all the time it needs")
    }

    @Test func `A silent server without an alternative is waited for`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2", greetsOneByOne: true)
        _ = script.open(1)
        #expect(script.wake() == ["open 2 10.0.0.2"])
        #expect(script.wait(1_000).isEmpty)
        #expect(script.fail(2).isEmpty)
        #expect(script.greet(1).isEmpty)
    }

    @Test func `A server that has said something does not give way`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2", greetsOneByOne: true)
        _ = script.wake()
        _ = script.open(1)
        _ = script.open(2)
        script.plan.heard(1)
        #expect(script.wait(1_000).isEmpty)
        #expect(script.nextWake == nil)
        #expect(script.greet(1) == ["drop 2"])
    }

    @Test func `Those that are open and were not needed are dropped`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2", greetsOneByOne: true)
        _ = script.wake()
        _ = script.open(2)
        _ = script.open(1)
        #expect(script.greet(2) == ["drop 1"])
    }

    @Test func `A server that has to be greeted anew is, at once`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2", greetsOneByOne: true)
        _ = script.open(1)
        #expect(script.again(1) == ["open 2 10.0.0.1"])
        _ = script.open(2)
        _ = script.greet(2)
        #expect(script.again(2) == ["open 3 10.0.0.1"])
        #expect(script.fail(3) == ["round failed: a:1 (10.0.0.1): gone"])
    }

    // MARK: From round to round

    @Test func `Each round looks the names up anew, and what has failed comes last`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2")
        _ = script.fail(1)
        #expect(script.fail(2) == ["round failed: a:1 (10.0.0.2): gone"])
        #expect(script.wake() == ["resolve a:1"])
        #expect(script.resolve("a", round: 2, "10.0.0.2", "10.0.0.1", "10.0.0.3") == ["open 3 10.0.0.3"])
        #expect(script.fail(3) == ["open 4 10.0.0.1"])
        #expect(script.fail(4) == ["open 5 10.0.0.2"])
    }

    @Test func `A server whose connection has ended is the last that is tried`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2")
        _ = script.open(1)
        _ = script.greet(1)
        #expect(script.fail(1).isEmpty)
        #expect(script.wake() == ["resolve a:1"])
        #expect(script.resolve("a", round: 2, "10.0.0.1", "10.0.0.2") == ["open 2 10.0.0.2"])
    }

    @Test func `An address that was silent while another one won is tried after that`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2")
        _ = script.wake()
        _ = script.open(2)
        _ = script.greet(2)
        _ = script.wait(60_000)
        _ = script.fail(2)
        _ = script.wake()
        #expect(script.resolve("a", round: 2, "10.0.0.1", "10.0.0.2", "10.0.0.3") == ["open 3 10.0.0.3"])
        #expect(script.fail(3) == ["open 4 10.0.0.1"])
    }

    @Test func `Pauses become longer, up to a second, and no longer than is asked for`() {
        func pauses(longest: Duration?) -> [Int] {
            var script = Script("a")
            script.plan.longestPause = longest
            _ = script.start()
            return (1...8).map { round in
                _ = script.resolve("a", round: round, "10.0.0.1")
                _ = script.fail(round)
                let start = script.now
                _ = script.wake()
                return script.now - start
            }
        }
        #expect(pauses(longest: nil) == [50, 100, 200, 400, 800, 1_000, 1_000, 1_000])
        #expect(pauses(longest: .milliseconds(500)) == [50, 100, 200, 400, 500, 500, 500, 500])
    }

    @Test func `News of other servers ends the present pause, or spares the next one only`() {
        var script = Script.opening("10.0.0.1")
        _ = script.fail(1)
        #expect(script.hurry() == ["resolve a:1"])
        #expect(script.resolve("a", round: 2, "10.0.0.1") == ["open 2 10.0.0.1"])
        #expect(script.hurry().isEmpty, "the round goes on")
        _ = script.fail(2)
        #expect(script.wake() == ["resolve a:1"] && script.now == 0)
        _ = script.resolve("a", round: 3, "10.0.0.1")
        _ = script.fail(3)
        #expect(script.nextWake == 100)
        _ = script.stop()
        #expect(script.hurry().isEmpty && script.nextWake == nil)
    }

    @Test func `A server that greets and hangs up is not asked without end`() {
        var script = Script("a")
        _ = script.start()
        var connections = 0
        while script.now < 10_000 {
            connections += 1
            _ = script.resolve("a", round: connections, "10.0.0.1")
            _ = script.open(connections)
            _ = script.greet(connections)
            _ = script.fail(connections)
            _ = script.wake()
        }
        #expect(connections < 20)
    }

    @Test(arguments: [true, false])
    func `Pauses are short again once a connection has served, or has lasted`(_ hasServed: Bool) {
        var script = Script("a")
        _ = script.start()
        for round in 1...6 {
            _ = script.resolve("a", round: round, "10.0.0.1")
            _ = script.fail(round)
            _ = script.wake()
        }
        _ = script.resolve("a", round: 7, "10.0.0.1")
        _ = script.open(7)
        _ = script.greet(7)
        if hasServed { script.plan.served() } else { _ = script.wait(5_000) }
        _ = script.fail(7)
        #expect(script.nextWake == script.now + 50)
    }

    // MARK: What cannot be mended

    /// What a round says in which one address denies access, and the other one fails, too.
    private static func deniedRound(_ kind: ConnectionFailure.Kind) -> [String] {
        var script = Script("a", "b")
        _ = script.start()
        _ = script.resolve("a", "10.0.0.1")
        _ = script.resolve("b", "10.0.0.2")
        _ = script.open(1)
        #expect(script.fail(1, .denied, "wrong password") == ["open 2 10.0.0.2"], "another one may accept us")
        let said = script.fail(2, kind, "gone")
        #expect(script.wake() == ["resolve a:1", "resolve b:1"], "it goes on: the password may be changed back")
        return said
    }

    @Test func `A round reports a full server, not the standby beside it`() {
        var script = Script("a", "b")
        _ = script.start()
        _ = script.resolve("a", "10.0.0.1")
        _ = script.resolve("b", "10.0.0.2")
        _ = script.fail(1, .passing, "full", isFull: true)
        #expect(script.fail(2, .passing, "read-only") == ["round failed: a:1 (10.0.0.1): full"])
    }

    @Test func `A denial is hopeless if no other address may accept us later`() {
        #expect(Self.deniedRound(.denied) == ["hopeless: b:1 (10.0.0.2): gone"])
        #expect(Self.deniedRound(.unusable) == ["hopeless: a:1 (10.0.0.1): wrong password"])
        #expect(
            Self.deniedRound(.passing) == [
                "round failed: a:1 (10.0.0.1): wrong password; and b:1 (10.0.0.2): gone"
            ]
        )
    }

    @Test func `A name that does not exist is hopeless if there is no other`() {
        var script = Script("a")
        _ = script.start()
        #expect(script.cannotResolve("a", ConnectionFailure(.unusable, "unknown")) == ["hopeless: a:1: unknown"])
        var two = Script("a", "b")
        _ = two.start()
        _ = two.cannotResolve("a", ConnectionFailure(.unusable, "unknown"))
        _ = two.resolve("b", "10.0.0.2")
        #expect(two.fail(1) == ["round failed: b:1 (10.0.0.2): gone"])
    }

    @Test func `A resolver that cannot answer now passes, and so does a name without an address`() {
        var script = Script("a", "b")
        _ = script.start()
        _ = script.cannotResolve("a", ConnectionFailure(.passing, "try again"))
        #expect(script.resolve("b") == ["round failed: b:1: the name has no address"])
    }

    // MARK: The end

    @Test func `A stopped plan has no effects`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2")
        _ = script.wake()
        #expect(script.stop() == ["drop 1", "drop 2"])
        #expect(script.nextWake == nil && script.open(1) == ["drop 1"] && script.fail(2).isEmpty)
        #expect(script.start().isEmpty && script.stop().isEmpty)
    }

    @Test func `The silence of a server counts from its greeting, not from the request for a password`() {
        var script = Script.opening("10.0.0.1", "10.0.0.2", greetsOneByOne: true)
        #expect(script.open(1) == ["greet 1"])
        script.plan.heard(1)
        #expect(script.wait(3_000).isEmpty && script.nextWake == nil)
        script.resumeGreeting(1)
        #expect(script.wake() == ["open 2 10.0.0.2"] && script.now == 3_250)
        #expect(script.open(2) == ["drop 1", "greet 2"])
    }
}
