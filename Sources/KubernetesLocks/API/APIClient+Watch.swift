import DistributedLocks
import NIOCore
import NetworkSupport

// The watch request of Kubernetes: a long GET whose reply has one event on each line. Each request starts from the
// current state instead of resuming the last one, so changes between two requests are not replayed.
extension APIClient {
    /// Watches the selected Leases until the server ends the request. `onEvent` gets `nil` when the stream begins, then
    /// an event for each existing Lease, and then the changes.
    func watch(_ selector: [String: String], onEvent: @escaping @Sendable (WatchEvent?) -> Void)
        async throws(APIFailure)
    {
        // The duration stays below the idle timeout of common load balancers.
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
    /// The query that selects only the Lease of this name.
    var leaseSelector: [String: String] { ["fieldSelector": "metadata.name=\(leaseName)"] }
}
