/// The timeouts that the user has set, in the URL or in code. A slow DNS lookup extends only the default ones.
///
/// All values are equal, so that configurations are still compared by their timeouts alone.
package struct ExplicitTimeouts: Hashable, Sendable {
    package var request: Duration?
    package var connect: Duration?

    /// None is set.
    package init() {}

    var shortest: Duration? { [request, connect].compactMap(\.self).min() }

    package static func == (_: Self, _: Self) -> Bool { true }

    package func hash(into _: inout Hasher) {}
}
