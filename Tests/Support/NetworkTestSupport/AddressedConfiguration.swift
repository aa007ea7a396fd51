/// A configuration that begins with the addresses of its servers.
package protocol AddressedConfiguration {
    associatedtype Address

    init(addresses: [Address])
}

extension AddressedConfiguration {
    /// A configuration with some things changed.
    package init(_ addresses: [Address], _ change: (inout Self) -> Void = { _ in }) {
        self.init(addresses: addresses)
        change(&self)
    }
}
