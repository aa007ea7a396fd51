/// What servers have done for their clients, for tests of what requests cost.
struct FakeWork {
    /// How many commands scripts have carried out.
    private(set) var steps = 0
    /// How many commands the longest script has carried out.
    private(set) var longestScript = 0
    /// How many bytes of replies scripts have read.
    private(set) var readBytes = 0
    /// How many bytes clients were sent.
    var sentBytes = 0

    /// A script has run.
    ///
    /// - Parameters:
    ///   - steps: How many commands it has carried out.
    ///   - bytes: How many bytes of replies it has read.
    mutating func add(scriptOf steps: Int, reading bytes: Int) {
        self.steps += steps
        longestScript = max(longestScript, steps)
        readBytes += bytes
    }
}
