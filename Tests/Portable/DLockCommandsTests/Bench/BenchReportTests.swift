import Testing

@testable import DLockCommands

@Suite struct BenchReportTests {
    private func report(of scenario: BenchScenario, latencies: LatencyHistogram) -> [String] {
        let result = BenchResult(
            store: "memory:",
            scenario: scenario,
            clients: 2,
            active: 2,
            operations: 100,
            seconds: 1,
            latencies: latencies,
            overtakings: [:],
            violations: 0,
            clientCPUSeconds: 1
        )
        return BenchReport(result: result, style: Style(forTerminal: false)).lines
    }

    @Test func `A report has the percentiles and the maximum of the latencies`() {
        var latencies = LatencyHistogram()
        latencies.record(.nanoseconds(250))
        let lines = report(of: .cycle, latencies: latencies)
        #expect(lines.contains("  acquire + release: p50 0.25 µs, p90 0.25 µs, p99 0.25 µs, max 0.25 µs"))
    }

    @Test(arguments: [
        (BenchScenario.handoff, "more --clients or a longer --duration"),
        (BenchScenario.parallel, "a longer --duration"),
    ])
    func `A report without latencies says so, and what to change`(scenario: BenchScenario, advice: String) {
        let lines = report(of: scenario, latencies: LatencyHistogram())
        #expect(lines.last == "  \(scenario.measured): not measured; try \(advice)")
    }
}
