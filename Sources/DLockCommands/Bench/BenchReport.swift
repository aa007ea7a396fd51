/// The outcome of a scenario for people: the figures and a histogram.
struct BenchReport {
    let result: BenchResult
    let style: Style

    var lines: [String] {
        let count = "\(result.operations) operations in \(number(result.seconds)) s"
        return [
            style.bold(
                "\(result.scenario.rawValue), \(result.clients) \(result.clients == 1 ? "client" : "clients"), \(result.store)"
            ),
            "  \(count), \(number(result.opsPerSecond)) per second" + idle,
            "  processor time \(number(result.clientCPUSeconds)) s, \(perOperation) µs per operation",
            "  overtakes \(result.overtakes), violations \(result.violations)",
            "  \(result.scenario.measured): \(latencySummary)",
        ] + histogram + overtakings
    }

    /// The percentiles and the maximum.
    ///
    /// A hand-over is timed only if a client is known to be queued at the release. With two clients that may never
    /// happen: on ZooKeeper, the other client can get the lock before it has learned that it is queued.
    private var latencySummary: String {
        let latencies = result.latencies
        guard latencies.count > 0 else {
            let advice = result.scenario.isContended ? "more --clients or a longer --duration" : "a longer --duration"
            return "not measured; try \(advice)"
        }
        let percentiles = [50, 90, 99].map { "p\($0) \(number(latencies.microseconds(atPercentile: Double($0)))) µs, " }
        return "\(percentiles.joined())max \(number(latencies.maximumMicroseconds)) µs"
    }

    /// A remark if not all clients took part; else empty.
    private var idle: String {
        result.active == result.clients ? "" : "; only \(result.active) of \(result.clients) took part"
    }

    private var histogram: [String] {
        let octaves = result.latencies.octaves()
        let most = octaves.map(\.count).max() ?? 0
        return octaves.map { octave in
            let width = most == 0 ? 0 : (octave.count * 40 + most - 1) / most
            let label = "< \(number(octave.upTo)) µs"
            return "  \(String(repeating: " ", count: max(0, 14 - label.count)))\(label) "
                + style.green(String(repeating: "█", count: width)) + " \(octave.count)"
        }
    }

    private var overtakings: [String] {
        let worst = result.overtakings.sorted {
            ($1.value, $0.key.winner, $0.key.loser) < ($0.value, $1.key.winner, $1.key.loser)
        }
        return worst.prefix(5).map { pair, count in
            "  client \(pair.winner) overtook client \(pair.loser) \(count) times"
        }
    }

    private var perOperation: String {
        result.operations == 0 ? "–" : number(result.clientCPUSeconds * 1e6 / Double(result.operations))
    }

    /// Three significant digits or more.
    private func number(_ value: Double) -> String {
        switch value {
        case ..<10: "\((value * 100).rounded() / 100)"
        case ..<100: "\((value * 10).rounded() / 10)"
        default: "\(Int(value.rounded()))"
        }
    }
}
