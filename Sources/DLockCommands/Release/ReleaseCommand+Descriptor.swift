/// `dlock release --fd N`, which ends the hold that a script has begun with `dlock hold --fd N`. The hold's background
/// process, the keeper, releases the lock, and this command waits for that.
///
/// The hold ends even if a daemon has inherited the descriptor. The command waits while the keeper is stopped, or
/// retries during an outage. It exits with 0 if the descriptor has no hold.
extension ReleaseCommand {
    /// The descriptor, if the command line is exactly `release --fd N`. This shortcut skips ArgumentParser, which would
    /// take longer than the release.
    static func descriptor(in arguments: some Collection<ByteString>) -> Int32? {
        guard arguments.count == 3, arguments.starts(with: ["release", "--fd"]) else { return nil }
        return arguments.dropFirst(2).first.flatMap { Int32($0.text) }
    }

    /// Ends the hold. A lock that was lost before is an error, except with `ifHeld` (`--if-held`).
    static func release(_ descriptor: Int32, ifHeld: Bool = false) throws {
        do {
            try HoldHandle(descriptor).release()
        } catch {
            // The keeper has reported a loss. A pattern in the catch clause would crash Debian's Swift 6.2.
            guard ifHeld, case .lost = error else { throw error }
        }
    }
}
