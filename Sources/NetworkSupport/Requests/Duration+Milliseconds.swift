extension Duration {
    /// Whole milliseconds, rounded up.
    package var milliseconds: Int64 { Int64((attoseconds + 999_999_999_999_999) / 1_000_000_000_000_000) }

    /// The same for an expiry: ten years at most, since a server refuses much longer ones.
    package var expiryMilliseconds: Int64 { min(self, .seconds(315_360_000)).milliseconds }
}
