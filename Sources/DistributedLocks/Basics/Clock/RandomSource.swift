import Synchronization
import SystemCLibrary

/// A source of random numbers that can be shared between tasks; injected so that tests can seed it.
public final class RandomSource: Sendable {
    private let generate: @Sendable () -> UInt64

    /// The operating system's generator, whose numbers cannot be guessed.
    public static let system = RandomSource(BufferedSystemGenerator())

    private init(_ generate: @escaping @Sendable () -> UInt64) {
        self.generate = generate
    }

    /// Draws from `generator`, one caller at a time.
    public convenience init<Generator: RandomNumberGenerator & Sendable>(_ generator: Generator) {
        let shared = Mutex(generator)
        self.init { shared.withLock { $0.next() } }
    }

    /// Sixty-four random bits.
    public func next() -> UInt64 { generate() }

    /// The elements in random order.
    package func shuffled<Element>(_ elements: [Element]) -> [Element] {
        var source = Words(source: self)
        return elements.shuffled(using: &source)
    }

    private struct Words: RandomNumberGenerator {
        let source: RandomSource
        mutating func next() -> UInt64 { source.next() }
    }

    /// A duration drawn uniformly from zero up to `limit` ("full jitter"); zero when `limit` is not positive.
    public func jitter(upTo limit: Duration) -> Duration {
        guard limit > .zero else { return .zero }
        return limit * (Double(next() >> 11) * 0x1p-53)
    }
}

/// The operating system's generator, read many numbers at a time: each read is a system call.
private struct BufferedSystemGenerator: RandomNumberGenerator, Sendable {
    /// How many numbers one system call can return: 256 bytes.
    private static let size = 32
    private var numbers: [UInt64] = []
    /// The fork count when the numbers were read: a forked process must not draw the numbers of its parent.
    private var forks = 0

    mutating func next() -> UInt64 {
        let present = Forks.count
        if forks != present {
            forks = present
            numbers = []
        }
        if let number = numbers.popLast() { return number }
        let isFilled = withUnsafeTemporaryAllocation(of: UInt64.self, capacity: Self.size) { fresh in
            guard let start = fresh.baseAddress else { return false }
            #if canImport(Darwin)
                // Apple declares `getentropy` in a header that not every SDK has.
                arc4random_buf(start, Self.size * MemoryLayout<UInt64>.size)
            #else
                guard getentropy(start, Self.size * MemoryLayout<UInt64>.size) == 0 else { return false }
            #endif
            numbers.append(contentsOf: fresh)
            return true
        }
        if isFilled, let number = numbers.popLast() { return number }
        var system = SystemRandomNumberGenerator()
        return system.next()
    }
}
