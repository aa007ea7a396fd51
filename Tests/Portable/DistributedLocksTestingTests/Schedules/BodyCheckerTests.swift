import Testing
import Workload

@Suite struct BodyCheckerTests {
    private func hold(_ owner: String, _ time: ClosedRange<Int64>, _ mode: String = "x") -> WorkloadEvent {
        .held(id: "\(owner) \(time)", .init("a", mode: mode, owner: owner, asked: time.lowerBound, time: time))
    }

    private func violations(_ events: WorkloadEvent...) throws -> Int {
        var checker = BodyChecker(forceDelay: .nanoseconds(10))
        for event in events { checker.take(try WorkloadEvent(line: event.line)) }
        return checker.violations.count
    }

    @Test func `Bodies conflict by owner, mode and permits`() throws {
        #expect(try violations(hold("1", 0...9), hold("2", 5...5)) == 1)
        #expect(try violations(hold("1", 0...9), hold("1", 5...7), hold("2", 9...12)) == 0)
        #expect(try violations(hold("1", 0...9, "s"), hold("2", 1...9, "s"), hold("3", 2...9)) == 1)
        #expect(try violations(hold("1", 0...9, "p2"), hold("2", 1...9, "p2"), hold("3", 2...9, "p2")) == 1)
    }

    @Test func `A forced release excuses only the bodies that it may have hit, and only for a while`() throws {
        let force = WorkloadEvent.forced(id: "f", names: ["a"], 2...3)
        #expect(try violations(force, hold("1", 0...14), hold("2", 4...30), .lost(name: "a", 0...14)) == 0)
        #expect(try violations(force, hold("1", 0...15), hold("2", 4...30)) == 1)
        #expect(try violations(force, hold("1", 4...9), hold("2", 5...9), .lost(name: "a", 4...9)) == 2)
    }

    @Test func `Closing excuses no overlap, and hides a forced release from its bodies`() throws {
        var closed = WorkloadEvent.Hold("a", mode: "x", owner: "1", asked: 0, time: 0...99)
        closed.hasEnded = true
        #expect(try violations(.held(id: "1", closed), hold("2", 4...30)) == 1)
        #expect(try violations(.held(id: "1", closed), hold("2", 4...30), .forced(id: "f", names: ["a"], 2...3)) == 0)
    }

    @Test func `Only a rerun or lost data lets a lower number follow`() throws {
        let five = WorkloadEvent.started(number: 5, isRerun: false, 0...3)
        let four = WorkloadEvent.started(number: 4, isRerun: false, 4...9)
        #expect(try violations(five, four, .forced(id: "f", names: ["release"], 0...9)) == 1)
        #expect(try violations(five, four, .dataLost(3...4)) == 0)
        #expect(try violations(five, .started(number: 4, isRerun: true, 4...9)) == 0)
    }

    @Test func `A later request of a pool may take only what an earlier waiter cannot use`() throws {
        let first = WorkloadEvent.served(.init(list: ["0", "1"], got: ["0"], time: 0...9, queued: 1, entry: 2))
        func later(_ got: String) -> WorkloadEvent {
            .served(.init(list: [got], got: [got], time: 2...3, queued: nil, entry: 1))
        }
        #expect(try violations(first, later("1")) == 1)
        #expect(try violations(first, later("2")) == 0)
        #expect(try violations(first, later("1"), .forced(id: "f", names: ["gpu:pool"], 1...2)) == 0)
    }

    @Test func `A later request with the same list may pass only while there is room for both`() throws {
        let list = ["0", "1"]
        func first(getting got: [String]) -> WorkloadEvent {
            .served(.init(list: list, got: got, time: 0...9, queued: 1, entry: 2))
        }
        let later = WorkloadEvent.served(.init(list: list, got: ["1"], time: 2...3, queued: nil, entry: 1))
        let holder = WorkloadEvent.held(id: "h", .init("gpu:pool:0", mode: "x", owner: "h", asked: 0, time: 0...8))
        #expect(try violations(first(getting: ["0"]), later) == 0)
        #expect(try violations(first(getting: list), later) == 1)
        #expect(try violations(first(getting: ["0"]), later, holder) == 1)
    }

    @Test func `Only lost data excuses a second run`() throws {
        #expect(try violations(.ran(slot: "1", 2...3), .ran(slot: "1", 6...7), .dataLost(0...1)) == 1)
        #expect(try violations(.ran(slot: "1", 2...3), .ran(slot: "1", 6...7), .dataLost(4...5)) == 0)
    }
}
