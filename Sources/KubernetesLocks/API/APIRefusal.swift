import DistributedLocks
import NIOHTTP1

/// A reply with an error status.
struct APIRefusal: Sendable {
    let status: UInt
    let retryAfter: Duration?
    /// Whether a ResourceQuota allows no further Lease.
    let isOfQuota: Bool
    private let message: String

    init(_ head: HTTPResponseHead, body: JSON?) {
        let text = body?["message"].string ?? head.status.reasonPhrase
        status = head.status.code
        message = excerpt(text)
        isOfQuota = text.split(separator: ":").contains(" exceeded quota")
        let seconds = head.headers.first(name: "Retry-After").flatMap { UInt32($0) } ?? (status == 429 ? 1 : nil)
        retryAfter = seconds.map { .seconds(min($0, 60)) }
    }

    /// After a 4xx the server has changed nothing.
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
        if isOfQuota {
            return "\(message); raise the quota. With the verbs list and delete, idle Leases are swept after 10 minutes"
        }
        // An admission controller answers with 403, too.
        guard message.split(separator: " ").contains("cannot") else { return message }
        return "\(message); check the namespace, or add the verb \"\(verb)\" on leases to its Role"
    }
}
