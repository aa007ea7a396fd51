/// How long this client's writes take. An admission webhook can add seconds to each.
struct WriteLatency: Sendable {
    static let slow = Duration.seconds(1)
    private static let longest = Duration.seconds(5)

    /// The last two.
    private var samples: [Duration] = []

    /// For lifetimes, which one pause of the process must not lengthen.
    var low: Duration { samples.count < 2 ? .zero : samples.min() ?? .zero }
    /// For the ``QuietPeriod``, which has to cover the first slow write.
    var high: Duration { samples.max() ?? .zero }

    mutating func add(_ time: Duration, wasStored: Bool) {
        // A refusal can come before any webhook is called.
        guard wasStored || time >= Self.slow else { return }
        samples = samples.suffix(1) + [min(time, Self.longest)]
    }
}
