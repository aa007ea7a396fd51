extension LockService {
    /// The former name of ``signalsContention``.
    @available(*, deprecated, renamed: "signalsContention")
    public var tellsOfContention: Bool { signalsContention }
}
