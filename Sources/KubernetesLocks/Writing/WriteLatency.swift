/// Estimates how long this client's writes to the API server take. An admission webhook can add seconds to each.
///
/// The last two samples give two estimates: ``high`` rises with the first slow write, and ``low`` only with the second.
struct WriteLatency: Sendable {
    /// The latency from which a write counts as slow.
    static let slow = Duration.seconds(1)
    private static let longest = Duration.seconds(5)

    /// The durations of the last two writes.
    private var samples: [Duration] = []

    /// The estimate for the lifetimes of waiters and offers, which a single pause of the process must not lengthen.
    var low: Duration { samples.count < 2 ? .zero : samples.min() ?? .zero }
    /// The estimate for the ``QuietPeriod`` and for ``HolderTurns``, which have to cover the first slow write.
    var high: Duration { samples.max() ?? .zero }

    mutating func add(_ time: Duration, wasStored: Bool) {
        // A fast refusal says nothing about writes: it can come before any webhook is called.
        guard wasStored || time >= Self.slow else { return }
        samples = samples.suffix(1) + [min(time, Self.longest)]
    }
}
