/// The settings of a session.
struct SessionSettings: Sendable {
    let configuration: FileStoreConfiguration
    /// The clock of waits.
    let clock: LeaseClock
    /// The clock that gives new tokens their lower bound.
    let wallClock: WallClock
    /// The source of session ids and jitter.
    let random: RandomSource
}
