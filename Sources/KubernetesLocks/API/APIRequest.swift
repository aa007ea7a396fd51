import DistributedLocks
import NIOHTTP1

/// A request to the Kubernetes API server, and its HTTP head.
struct APIRequest: Sendable {
    /// The verbs as a Role names them, so that an error can say which one is missing.
    enum Verb: String, CaseIterable {
        case get, create, update, watch, list, delete
    }

    let verb: Verb
    var path: String
    /// The resource as the server names it in a 404. That tells a missing object from the 404 of a gateway.
    var resource = "leases"
    var query: [String: String] = [:]
    var body: JSON?
    var priority = ConnectionPool.Priority.normal

    func head(for cluster: Cluster, token: String?, length: Int?) -> HTTPRequestHead {
        let method: HTTPMethod =
            switch verb {
            case .get, .watch, .list: .GET
            case .create: .POST
            case .update: .PUT
            case .delete: .DELETE
            }
        let options = query.map { "\($0)=\(PercentCoding.encode($1))" }.sorted().joined(separator: "&")
        var headers: HTTPHeaders = [
            "Host": "\(cluster.address)", "User-Agent": LeaseObject.userAgent, "Accept": "application/json",
        ]
        if let token { headers.add(name: "Authorization", value: "Bearer \(token)") }
        if let length {
            headers.add(contentsOf: [("Content-Type", "application/json"), ("Content-Length", "\(length)")])
        }
        let target = cluster.path + path + (options.isEmpty ? "" : "?" + options)
        return HTTPRequestHead(version: .http1_1, method: method, uri: target, headers: headers)
    }
}
