/// Which history of writes a server has.
struct FakeReplicationHistory {
    /// The identifier of the history that the server writes now.
    var current = ""
    /// The identifier of the history that the server continues.
    var former = String(repeating: "0", count: 40)
}

/// What one command has changed, on its way to the replicas: all of it, or nothing.
struct FakeBatch {
    let changes: [FakeKeyspace.Change]
    /// When it was sent, in nanoseconds.
    let time: Int64
}
