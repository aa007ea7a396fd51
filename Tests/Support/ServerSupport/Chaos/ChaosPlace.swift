/// Where some processes of chaos run, and how they reach the store from there.
package struct ChaosPlace: Sendable {
    let url: String
    let machine: NetworkNamespace?

    /// A place on this machine, or on another one.
    package init(_ url: String, on machine: NetworkNamespace? = nil) {
        (self.url, self.machine) = (url, machine)
    }
}
