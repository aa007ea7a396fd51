import DistributedLocks
import DistributedLocksTesting
import NetworkSupport
import Testing

@testable import RedisLocks
@testable import RedisTestSupport

@Suite struct GraceMachineTests {
    private let origin = ManualClock().leaseClock.now

    private func at(_ seconds: Double) -> LeaseClock.Instant { origin.advanced(by: .seconds(seconds)) }

    private func answer(_ cause: MarkAnswer.Cause, age: Double, evictions: Int? = nil) -> MarkAnswer {
        MarkAnswer(
            age: .seconds(age),
            cause: cause,
            run: "a",
            evictions: "\(evictions ?? 0)",
            canEvict: evictions != nil
        )
    }

    private func machine(after answer: MarkAnswer, mayBeLocal: Bool = false) -> GraceMachine {
        var machine = GraceMachine(grace: .seconds(30), localGrace: .seconds(3), at: origin)
        machine.connected(mayBeLocal: mayBeLocal, at: origin)
        machine.checked(answer, at: origin)
        return machine
    }

    private func trusts(_ machine: GraceMachine, at seconds: Double, isChecked: Bool = true) -> Bool {
        var grant = ServerGrant(token: FencingToken(rawValue: 1), confirmed: at(seconds))
        grant.isChecked = isChecked
        return machine.trusts(grant)
    }

    @Test func `A pause lasts for the rest of the grace, and the drift of the clocks`() {
        let machine = machine(after: answer(.restart, age: 10))
        #expect(machine.condition(at: at(5), countsEvictions: true) == "pause 15202")
        #expect(!trusts(machine, at: 20.1) && trusts(machine, at: 20.3))
        #expect(machine.condition(at: at(20.3), countsEvictions: true) == nil && machine.pause(at: at(20.3)) == nil)
    }

    @Test func `A doubt or a new connection ends the trust until the next check`() {
        var machine = machine(after: answer(.restart, age: 60))
        #expect(machine.isClear && trusts(machine, at: 0))
        machine.doubt()
        #expect(!trusts(machine, at: 1) && machine.condition(at: at(1), countsEvictions: true) == "pause 1000")
        machine.connected(mayBeLocal: false, at: at(2))
        machine.checked(answer(.restart, age: 62), at: at(2))
        #expect(!trusts(machine, at: 1) && trusts(machine, at: 2), "a grant on the former connection")
    }

    @Test func `A check is due every ten seconds`() {
        var machine = machine(after: answer(.new, age: 60))
        let due = [9, 10, 11, 20].map { machine.takeDueCheck(at: at($0)) }
        #expect(due == [false, true, false, true])
    }

    @Test(arguments: [
        (MarkAnswer.Cause.new, true, true), (.new, false, false), (.flush, true, false), (.restart, true, false),
    ])
    func `Only a new server on this machine has the short pause`(
        _ cause: MarkAnswer.Cause,
        _ isLocal: Bool,
        _ isShort: Bool
    ) {
        var machine = machine(after: answer(cause, age: 1), mayBeLocal: true)
        #expect(machine.needsLocality == (cause == .new))
        machine.learnLocality(isLocal)
        machine.checked(answer(cause, age: 1), at: origin)
        #expect(!trusts(machine, at: 1.9) && trusts(machine, at: 2.1) == isShort)
    }

    @Test func `On a server that can evict, only a grant with this client's count is trusted`() {
        let machine = machine(after: answer(.eviction, age: 60, evictions: 7))
        #expect(machine.condition(at: origin, countsEvictions: true) == "evict 7")
        #expect(trusts(machine, at: 0) && !trusts(machine, at: 0, isChecked: false))
    }

    @Test func `A burst of evictions prolongs a pause, and only lasting ones make it endless`() {
        var machine = machine(after: answer(.eviction, age: 0, evictions: 1))
        var endless: [Bool?] = []
        for time in [10, 20, 30, 40, 50] {
            machine.checked(answer(.eviction, age: 0, evictions: time), at: at(Double(time)))
            endless.append(machine.pause(at: at(Double(time)))?.isEndless)
        }
        #expect(endless == [false, false, false, false, true])
        machine.checked(answer(.eviction, age: 0, evictions: 1_000), at: at(1_000))
        #expect(machine.pause(at: at(1_000))?.isEndless == false)
    }

    @Test func `Evictions of another shard end in an error, and not in a loop`() {
        var machine = machine(after: answer(.new, age: 60, evictions: 0))
        for _ in 0..<3 {
            #expect(machine.pause(at: origin) == nil)
            machine.refused(at: origin)
            machine.checked(answer(.new, age: 60, evictions: 0), at: origin)
        }
        #expect(machine.pause(at: origin)?.isEndless == true)
    }

    @Test(arguments: [
        ("127.0.0.1 -::1", "no", "7.0.15", true, true), ("* -::*", "yes", "7.0.15", false, true),
        ("* -::*", "yes", "7.0.15", true, false), ("* -::*", "no", "8.0.0", false, false),
        ("127.0.0.1 10.0.0.1", "no", "7.0.15", false, false), ("", "yes", "6.2.0", false, true),
        ("0.0.0.0", "yes", "6.2.0", false, false), ("", "no", "6.2.0", false, false),
    ])
    func `The settings tell whether other machines can connect`(
        _ row: (bind: String, mode: String, version: String, hasLogin: Bool, isLocal: Bool)
    ) {
        let replies: [RESPValue] = [
            .map([.text("bind"), .text(row.bind)]), .map([.text("protected-mode"), .text(row.mode)]),
        ]
        #expect(ServerReach.isOwnMachine(replies, version: row.version, hasLogin: row.hasLogin) == row.isLocal)
    }

    @Test(arguments: ["", "app:", "a{", "a}"])
    func `The mark of a node is in the slot that was asked for, and is no lock`(_ prefix: String) {
        for slot in [0, 1, 4_095, 8_191, 12_345, 16_383] {
            let mark = LockKeys.serverMark(prefix: prefix, slot: slot)
            #expect(HashSlot.of(mark.bytes) == slot && LockKeys.companion(mark)?.kind == .note)
        }
    }

    @Test func `The keys of marks are a stored format`() {
        #expect(LockKeys.serverMark(prefix: "app:").text == "{app:dlock-server}:dlock:note")
        #expect(LockKeys.serverMark(prefix: "{app}:", slot: 5).text == "{app}:dlock-server:dlock-tag:note")
        #expect([0, 1].map { SlotMap.markSlot(skipping: $0, among: (0..<5_461).contains) } == [4_095, 2_047])
        #expect(
            SlotMap.markSlot(skipping: 3, among: { $0 == 6 }) == 6
                && SlotMap.markSlot(skipping: 0) { _ in false } == nil
        )
    }

    @Test(arguments: ["restart-grace=0s", "restart-grace=2d", "restart-grace=soon", "durability=no"])
    func `An unusable option is refused`(_ option: String) {
        let error = #expect(throws: LockError.self) { try RedisConfiguration(url: "redis://db?\(option)") }
        #expect(error?.description.contains(option.prefix { $0 != "=" }) == true)
    }

    @Test(arguments: ["", "?restart-grace=30s", "?restart-grace=off&durability=off"])
    func `A URL that is passed on keeps these options`(_ query: String) throws {
        #expect(try RedisConfiguration(url: "redis://db:1" + query).publicURL == "redis://db:1" + query)
    }
}
