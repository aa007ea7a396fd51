package import DistributedLocks

extension ServerURL {
    /// The hosts that the URL names.
    ///
    /// - Parameter port: The port of hosts without one.
    /// - Returns: At least one.
    /// - Throws: `LockError.invalid`, which repeats nothing of them.
    package func hosts(port: Int) throws(LockError) -> [HostAddress] {
        var hosts: [HostAddress] = []
        for server in servers.unicodeScalars.split(separator: ",", omittingEmptySubsequences: false) {
            hosts.append(try Self.host(server, port: port))
        }
        return hosts
    }

    private static func host(_ text: Substring.UnicodeScalarView, port usualPort: Int) throws(LockError) -> HostAddress
    {
        let (service, example) = (Configuration.service, "\(Configuration.plainScheme)://")
        var host = text
        var rest = Substring.UnicodeScalarView()
        if text.first == "[", let end = text.firstIndex(of: "]") {
            host = text[..<end].dropFirst()
            rest = text[end...].dropFirst()
            guard host.contains(":") else {
                throw .invalid("brackets in a \(service) URL are for IPv6 addresses")
            }
        } else if let colon = text.firstIndex(of: ":") {
            host = text[..<colon]
            rest = text[colon...]
        }
        guard rest.isEmpty || rest.first == ":",
            let port = rest.isEmpty ? usualPort : decimal(Substring(rest.dropFirst()))
        else {
            let port = Configuration.usualPort
            throw .invalid(
                "what follows a host in a \(service) URL is its port: \(example)host:\(port), \(example)[::1]:\(port); a user and password go before an @"
            )
        }
        guard let name = PercentCoding.decode(Substring(host)), !name.isEmpty else {
            throw .invalid("a server in the \(service) URL has no name; write \(example)host, or \(example)host,host")
        }
        let address = HostAddress(host: name, port: port)
        try address.validate(service: service, usualPort: usualPort)
        return address
    }
}
