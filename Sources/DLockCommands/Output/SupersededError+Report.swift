import DistributedLocks

extension SupersededError {
    /// Prints the error with advice: after a restart of the numbering every run is skipped.
    func report() {
        Console.error(description)
        if hasSteppedAside { return }
        Console.error("if the numbering has started again, run once with --reset-sequence")
    }
}
