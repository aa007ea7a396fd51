/// The timeouts that the user has set, in the URL or in code. A slow DNS lookup extends only the default ones.
package struct ExplicitTimeouts: Hashable, Sendable {
    package var request: Duration?
    package var connect: Duration?

    /// None is set.
    package init() {}

    var shortest: Duration? { [request, connect].compactMap(\.self).min() }
}
