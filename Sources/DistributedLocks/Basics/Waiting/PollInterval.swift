/// The time between two reads. It grows, so that a short wait ends soon and a long one costs little.
package struct PollInterval: Sendable {
    package let range: ClosedRange<Duration>
    package private(set) var current: Duration
    private let factor: Double

    package init(_ range: ClosedRange<Duration>, factor: Double = 1.5) {
        self.range = range
        self.factor = factor
        current = range.lowerBound
    }

    /// An interval that does not grow.
    package static func fixed(_ interval: Duration) -> Self { Self(interval...interval) }

    /// Returns the current interval, and grows.
    package mutating func next() -> Duration {
        defer { grow() }
        return current
    }

    package mutating func grow() {
        current = min(current * factor, range.upperBound)
    }

    package mutating func reset() {
        current = range.lowerBound
    }
}
