/// A setting of a store that limits how long a claim lasts without a renewal.
package struct LeaseLimit: Hashable, Sendable {
    private let longest: Duration
    private let setting: String

    package init(_ longest: Duration, setting: String) {
        self.longest = longest
        self.setting = setting
    }

    /// Refuses a longer time. `subject` says what lasts that long.
    package func check(_ time: Duration, of subject: String = "a lease (ttl)") throws(LockError) {
        guard time > longest else { return }
        throw .invalid(
            "\(subject) of \(time.writtenText) is longer than \(setting) (\(longest.writtenText)); "
                + "shorten it, raise \(setting) for all clients, or keep long leases under a prefix without \(setting)"
        )
    }
}
