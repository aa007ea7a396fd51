import Testing

@testable import ServerSupport

/// The report on the notes of processes that contended for locks while faults happened. Times are milliseconds.
@Suite struct ChaosReportTests {
    /// A process, and its notes, whose times are milliseconds.
    private func process(_ name: String, _ text: String, killed death: Int? = nil) -> ChaosTranscript {
        let lines = text.split(separator: "\n").map { line in
            let words = line.split(separator: " ")
            let time = [
                "asked": 5, "granted": 3, "upgraded": 3, "downgrading": 2, "valid": 2, "lost": 2, "releasing": 2,
                "released": 2, "denied": 2,
            ][String(words[0])]
            return words.enumerated().map { $0 == time ? $1 + "000000" : $1 }
        }
        let number = Int(name.drop { !$0.isNumber }) ?? 0
        return ChaosTranscript(lines, process: name, firstID: number * 1_000, death: death.map { $0 * 1_000_000 })
    }

    /// A process that has held the lock `x` once.
    private func holder(_ name: String, token: Int, asked: Int? = nil, _ start: Int, _ end: Int) -> ChaosTranscript {
        process(
            name,
            """
            asked 1 x x unlimited \(asked ?? start)
            granted 1 \(token) \(start)
            valid 1 \((start + end) / 2)
            releasing 1 \(end)
            released 1 \(end) released
            finished
            """
        )
    }

    private func peer(_ start: Int, _ end: Int, token: UInt64? = nil) -> ChaosHold {
        ChaosHold(
            id: 1_000_000,
            process: "peer",
            name: "x",
            token: token,
            asked: start * 1_000_000,
            start: start * 1_000_000,
            end: end * 1_000_000
        )
    }

    private func fault(_ loss: ChaosFault.Loss, _ begin: Int, _ end: Int) -> ChaosRecord {
        ChaosRecord(fault: ChaosFault("a fault", loss: loss) { _ in }, begin: begin * 1_000_000, end: end * 1_000_000)
    }

    private func report(
        _ transcripts: [ChaosTranscript],
        _ records: [ChaosRecord] = [],
        peers: [ChaosHold] = [],
        finished: Int = 200_000,
        remains: [String] = []
    ) -> ChaosReport {
        var options = ChaosOptions()
        options.names = ["x"]
        return ChaosReport(
            options,
            records,
            transcripts,
            peers: peers,
            faultsEnded: 1_000_000_000,
            finished: finished * 1_000_000,
            remains: remains
        )
    }

    @Test func `Holds one after the other break no promise`() {
        let report = report([holder("p1", token: 1, 10, 20), holder("p2", token: 2, 20, 30)], peers: [peer(31, 40)])
        #expect(report.violations.isEmpty, "\(report.violations)")
        #expect(report.grants == 3)
    }

    @Test func `Two holds at a time are reported with the faults around them`() {
        let faults = [fault(.nothing, 5, 8), fault(.nothing, 12, 14)]
        let violations = report([holder("p1", token: 1, 10, 20), holder("p2", token: 2, 15, 30)], faults).violations
        #expect(violations.count == 1)
        let text = violations.first ?? ""
        #expect(text.hasPrefix("exclusion"))
        #expect(text.contains("#1001 of p1 on x") && text.contains("#2001 of p2 on x"))
        #expect(text.contains("12 to 14: a fault") && !text.contains("5 to 8"))
    }

    @Test func `A hold of a peer counts like any other`() {
        #expect(!report([holder("p1", token: 1, 10, 20)], peers: [peer(15, 16)]).violations.isEmpty)
        let tokens = report([holder("p1", token: 7, 10, 20)], peers: [peer(25, 26, token: 7)]).violations
        #expect(tokens.count == 1 && tokens[0].hasPrefix("tokens"), "\(tokens)")
    }

    @Test func `What was granted before servers lost their data promises nothing from then on`() {
        let holds = [holder("p1", token: 1, 10, 30), holder("p2", token: 2, 22, 40)]
        #expect(report(holds, [fault(.everything, 15, 20)]).violations.isEmpty)
        // The overlap began before.
        let early = [holder("p1", token: 1, 10, 30), holder("p2", token: 2, 14, 40)]
        #expect(!report(early, [fault(.everything, 15, 20)]).violations.isEmpty)
    }

    @Test func `A grant that may have been on its way when servers lost their data is left out`() {
        let late = holder("p1", token: 1, asked: 10, 25, 40)
        #expect(report([late, holder("p2", token: 2, 30, 35)], [fault(.everything, 15, 20)]).violations.isEmpty)
        // A later request relies on the grant.
        let asked = holder("p1", token: 1, asked: 21, 25, 40)
        #expect(!report([asked, holder("p2", token: 2, 30, 35)], [fault(.everything, 15, 20)]).violations.isEmpty)
    }

    @Test func `The restart grace binds all but other libraries, which are excused for one lease`() {
        let restart = [fault(.notes, 15, 20)]
        let earlier = holder("p1", token: 1, 10, 5_000)
        let graceEnd = 20 + Int(ChaosOptions().ttl / .milliseconds(1))
        #expect(report([earlier], restart, peers: [peer(graceEnd - 1, graceEnd + 10)]).violations.isEmpty)
        #expect(!report([earlier], restart, peers: [peer(graceEnd, graceEnd + 10)]).violations.isEmpty)
        #expect(!report([earlier], restart, peers: [peer(12, 30)]).violations.isEmpty)
        #expect(!report([earlier], restart, peers: [peer(22, 30, token: 2)]).violations.isEmpty)
        #expect(!report([earlier, holder("p2", token: 2, 22, 30)], restart).violations.isEmpty)
    }

    @Test func `A fault by which servers lose nothing excuses nothing`() {
        let holds = [holder("p1", token: 1, 10, 30), holder("p2", token: 2, 22, 40)]
        #expect(!report(holds, [fault(.nothing, 15, 20)]).violations.isEmpty)
    }

    @Test func `Tokens have to grow`() {
        let violations = report([holder("p1", token: 5, 10, 20), holder("p2", token: 4, 30, 40)]).violations
        #expect(violations.count == 1 && violations[0].hasPrefix("tokens"), "\(violations)")
    }

    @Test func `Readers hold a lock together, and no reader is beside one that has become the writer`() {
        func reader(_ name: String, token: Int, _ start: Int, _ end: Int, _ change: String = "") -> ChaosTranscript {
            process(
                name,
                """
                asked 1 r s unlimited \(start)
                granted 1 \(token) \(start)
                \(change.isEmpty ? "valid 1 \(start)" : change)
                releasing 1 \(end)
                finished
                """
            )
        }
        let other = reader("p2", token: 2, 15, 30)
        #expect(report([reader("p1", token: 1, 10, 40), other]).violations.isEmpty)
        #expect(report([reader("p1", token: 1, 10, 40, "upgraded 1 3 32"), other]).violations.isEmpty)
        #expect(!report([reader("p1", token: 1, 10, 40, "upgraded 1 3 28"), other]).violations.isEmpty)
        let later = reader("p2", token: 4, 35, 38)
        #expect(!report([reader("p1", token: 1, 10, 40, "upgraded 1 3 32"), later]).violations.isEmpty)
        let downgraded = reader("p1", token: 1, 10, 40, "upgraded 1 3 32\ndowngrading 1 34")
        #expect(report([downgraded, later]).violations.isEmpty)
    }

    @Test func `A lost hold counts until it was valid for the last time`() {
        let lost = process(
            "p1",
            """
            asked 1 x x unlimited 10
            granted 1 1 11
            valid 1 15
            lost 1 30 the server is gone
            finished
            """
        )
        #expect(report([lost, holder("p2", token: 2, 16, 20)]).violations.isEmpty)
        #expect(!report([lost, holder("p2", token: 2, 14, 20)]).violations.isEmpty)
        #expect("\(report([lost]))".contains("leases lost: 1 × the server is gone"))
    }

    @Test func `A process that was killed need not answer, and what it held counts until then`() {
        let text = """
            asked 1 x x unlimited 10
            granted 1 1 11
            valid 1 15
            asked 2 y x unlimited 12
            """
        #expect(report([process("p1", text, killed: 20)]).violations.isEmpty)
        #expect(!report([process("p1", text, killed: 20), holder("p2", token: 2, 14, 30)]).violations.isEmpty)
        // The same without a kill: a process that hangs, and a request without an answer.
        let violations = report([process("p1", text)]).violations
        #expect(violations.contains("answers: process p1 has not come to its end"))
        #expect(violations.contains { $0.contains("1002") }, "\(violations)")
    }

    @Test func `Remnants in the servers and errors of peers are reported`() {
        var report = report([holder("p1", token: 1, 10, 20)], remains: ["a key"])
        #expect(report.violations.count == 1 && report.violations[0].contains("a key"))
        report.add(["answers: a peer"])
        #expect(report.violations.last == "answers: a peer")
        #expect("\(report)".contains("other broken promises: 2"))
    }

    @Test func `The table says how long it took until a lock was granted again`() {
        let holds = [holder("p1", token: 1, 10, 20), holder("p2", token: 2, 57, 60), holder("p3", token: 3, 400, 410)]
        // No lock was granted between the end of the third fault and the next one, so that this says nothing.
        let faults = [(30, 40), (50, 55), (70, 80), (90, 95)].map { fault(.nothing, $0, $1) }
        let text = "\(report(holds, faults))"
        #expect(text.contains("| a fault | 4 | 2 | 0 | 305 |"), "\(text)")
        let one = "\(report(holds, Array(faults.prefix(2))))"
        #expect(one.contains("| a fault | 2 | 2 | 0 | 2 |"), "\(one)")
    }
}
