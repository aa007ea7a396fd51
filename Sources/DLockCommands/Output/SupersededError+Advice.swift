import DistributedLocks

extension SupersededError {
    /// After a restart of the numbering every run is skipped, and nothing else would name the remedy.
    var textWithAdvice: String {
        "\(description); if the numbering has started again, run once with --reset-sequence"
    }
}
