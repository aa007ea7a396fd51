/// The outcome of one scenario.
struct BenchResult: Sendable {
    var store: String
    var scenario: BenchScenario
    /// How many clients, or tasks, were asked for.
    var clients: Int
    /// How many of them completed at least one operation while it was measured.
    var active: Int
    var operations: Int
    var seconds: Double
    var latencies: LatencyHistogram
    /// How often a client was served before another one that was certainly queued before the first sent its request.
    var overtakings: [BenchReferee.Overtaking: Int]
    /// Broken promises: two holders at a time, or a token that did not grow. Anything but zero is a bug.
    var violations: Int
    var clientCPUSeconds: Double

    var opsPerSecond: Double { Double(operations) / seconds }
    var overtakes: Int { overtakings.values.reduce(0, +) }

    /// The members as `--json` prints them.
    var json: JSONValue {
        .object([
            "store": .string(store),
            "scenario": .string(scenario.rawValue),
            "clients": .integer(Int64(clients)),
            "active": .integer(Int64(active)),
            "operations": .integer(Int64(operations)),
            "seconds": .number(seconds),
            "ops_per_second": .number(opsPerSecond),
            "p50_us": .number(latencies.microseconds(atPercentile: 50)),
            "p90_us": .number(latencies.microseconds(atPercentile: 90)),
            "p99_us": .number(latencies.microseconds(atPercentile: 99)),
            "max_us": .number(latencies.maximumMicroseconds),
            "overtakes": .integer(Int64(overtakes)),
            "violations": .integer(Int64(violations)),
            "client_cpu_seconds": .number(clientCPUSeconds),
        ])
    }
}
