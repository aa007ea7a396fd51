extension LockStore {
    /// Forces the release of `name` by all its holders. For callers only: the core never calls it.
    ///
    /// - Throws: As ``forceRelease(_:from:)``.
    @available(*, deprecated, renamed: "forceRelease(_:from:)")
    public func forceRelease(_ name: LockName) async throws -> [Holder] {
        try await forceRelease(name, from: .any)
    }
}
