/// The timers of a store.
enum SessionTimer: Sendable {
    /// The wait limit of a claim.
    case deadline(FileSession, LockClaim)
    /// The end of a claim that is kept without a process.
    case look(FileSession, LockName)
    /// A reader has to read a status again.
    case change(ChangeSignal)
}
