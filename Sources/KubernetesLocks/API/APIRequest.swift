import DistributedLocks
import NIOHTTP1

/// A request to the API server.
struct APIRequest: Sendable {
    /// As a Role names them.
    enum Verb: String, CaseIterable {
        case get, create, update, watch, list, delete
    }

    let verb: Verb
    var path: String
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

    /// The error for a reply. `unreachable` is worth a retry.
    func error(status: UInt, message: String, store: String) -> LockError {
        let error: LockError =
            switch status {
            case 401:
                .denied(store: store, reason: "the server rejects the credentials; renew the token or certificate")
            case 403 where message.split(separator: "\"").contains("system:anonymous"):
                .denied(store: store, reason: "the context has no credentials; give its user a token or a certificate")
            // An admission controller or a quota answers with 403, too.
            case 403 where message.split(separator: " ").contains("cannot"):
                .denied(
                    store: store,
                    reason: "\(message); check the namespace, or add the verb \"\(verb)\" on leases to its Role"
                )
            case 403: .denied(store: store, reason: message)
            case 408, 429, 500...: .unreachable(store: store, reason: message)
            default: .storeFailed(store: store, reason: "cannot \(verb) the Lease: \(message)")
            }
        return error.caused(by: .server(code: "\(status)"))
    }
}
