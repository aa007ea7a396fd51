import DistributedLocks
import NIOHTTP1

/// A reply of the Kubernetes API server with an error status, and its translation into an error that tells the user
/// what to do. ``ServerHealth`` decides whether the refusal is temporary.
struct APIRefusal: Sendable {
    let status: UInt
    /// The `Retry-After` header, at most 60 s. A 429 without one counts as 1 s.
    let retryAfter: Duration?
    /// Whether a ResourceQuota allows no further Lease.
    let isQuotaExceeded: Bool
    private let message: String

    init(_ head: HTTPResponseHead, body: JSON?) {
        let text = body?["message"].string ?? head.status.reasonPhrase
        status = head.status.code
        message = excerpt(text)
        isQuotaExceeded = text.split(separator: ":").contains(" exceeded quota")
        let seconds = head.headers.first(name: "Retry-After").flatMap { UInt32($0) } ?? (status == 429 ? 1 : nil)
        retryAfter = seconds.map { .seconds(min($0, 60)) }
    }

    /// Whether the server may have carried the request out. After a 4xx other than a timeout it has changed nothing.
    var mayTakeEffect: Bool { !(400..<500).contains(status) || status == 408 }

    /// The error for users.
    func error(of verb: APIRequest.Verb, store: String) -> LockError {
        let error: LockError =
            switch status {
            case 401:
                .denied(store: store, reason: "the server rejects the credentials; renew the token or certificate")
            case 403: .denied(store: store, reason: denial(of: verb))
            case 408, 429, 500...: .unreachable(store: store, reason: message)
            default: .storeFailed(store: store, reason: "cannot \(verb) the Lease: \(message)")
            }
        return error.caused(by: .server(code: "\(status)"))
    }

    private func denial(of verb: APIRequest.Verb) -> String {
        if message.split(separator: "\"").contains("system:anonymous") {
            return "the context has no credentials; give its user a token or a certificate"
        }
        if isQuotaExceeded {
            return "\(message); raise the quota. With the verbs list and delete, idle Leases are swept after 10 minutes"
        }
        // An admission controller answers with 403, too. Only a denial by RBAC says "cannot", and gets advice on the
        // Role.
        guard message.split(separator: " ").contains("cannot") else { return message }
        return "\(message); check the namespace, or add the verb \"\(verb)\" on leases to its Role"
    }
}
