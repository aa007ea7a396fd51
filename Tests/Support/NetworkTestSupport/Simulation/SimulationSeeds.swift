import Foundation

/// Which simulations run, by the environment of the tests: one for each 20 `DLOCK_SEEDS`, if that is more than the
/// usual number, beginning with `DLOCK_FIRST_SEED`; `DLOCK_SEED` alone; or `DLOCK_RUN`, one that was made smaller.
package enum SimulationSeeds {
    private static let environment = ProcessInfo.processInfo.environment

    /// How many seeds a test tells at a time.
    package static let chunkSize: UInt64 = 50

    /// How many seeds `DLOCK_SEEDS` asks for; 0 if it is not set.
    package static let asked = environment["DLOCK_SEEDS"].flatMap(UInt64.init) ?? 0

    /// The seeds, so many at a time.
    ///
    /// - Parameter usual: How many there are at least.
    /// - Returns: The ranges of seeds, each for one case of a test.
    package static func chunks(usual: UInt64) -> [Range<UInt64>] {
        if let seed = environment["DLOCK_SEED"].flatMap(UInt64.init) { return [seed..<seed + 1] }
        let count = max(asked / 20, usual)
        let first = environment["DLOCK_FIRST_SEED"].flatMap(UInt64.init) ?? 0
        return stride(from: first, to: first + count, by: Int(chunkSize)).map {
            $0..<min($0 + chunkSize, first + count)
        }
    }

    /// Whether there is time for more than usual.
    package static var areMany: Bool { environment["DLOCK_SEEDS"] != nil }

    /// The run in `DLOCK_RUN`; `nil` if there is none.
    package static var givenRun: String? { environment["DLOCK_RUN"] }
}
