import DistributedLocks
import NetworkSupport

extension HostAddress {
    /// An address that a server announces; `nil` if it cannot be one.
    init?(announced host: String?, port: Int64?) {
        guard let host, HostName.isValid(host), let port, (1...65_535).contains(port) else { return nil }
        self.init(host: host, port: Int(port))
    }
}
