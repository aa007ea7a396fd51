import DistributedLocks
import NIOCore
import NetworkSupport

extension APIClient {
    /// Watches Leases until the server ends the request. `onEvent` gets `nil` first, and then each existing Lease.
    func watch(_ selector: [String: String], onEvent: @escaping @Sendable (WatchEvent?) -> Void)
        async throws(APIFailure)
    {
        // Below the idle timeout of common load balancers.
        let seconds = 40 + platform.random.next() % 15
        // Version 0 needs no history, and is never in the future.
        let query = selector.merging(["watch": "1", "resourceVersion": "0", "timeoutSeconds": "\(seconds)"]) { $1 }
        let request = APIRequest(verb: .watch, path: cluster.leases, query: query, priority: .watch)
        _ = try await send(request, until: deadline.advanced(by: .seconds(seconds))) { [coding] line in
            onEvent(line.readableBytes > 0 ? WatchEvent(coding.decode(line) ?? .null) : nil)
        }
    }
}

extension LockName {
    var leaseSelector: [String: String] { ["fieldSelector": "metadata.name=\(leaseName)"] }
}
