import Foundation
import NetworkTestSupport
import TestSupport

@testable import ZooKeeperLocks

/// Who a connection has proved to be.
struct FakeIdentity: Hashable {
    let scheme: String
    let id: String

    /// All clients on a loopback address.
    static let local = FakeIdentity(scheme: "ip", id: "127.0.0.1")

    /// What a SASL login proves.
    static func sasl(_ user: String) -> FakeIdentity { FakeIdentity(scheme: "sasl", id: user) }

    /// What `user:password` proves.
    static func digest(_ secret: [UInt8]) -> FakeIdentity? {
        let text = String(decoding: secret, as: UTF8.self)
        guard let user = text.split(separator: ":", omittingEmptySubsequences: false).first else { return nil }
        return FakeIdentity(scheme: "digest", id: "\(user):\(Data(SHA1.digest(secret)).base64EncodedString())")
    }

    /// Whether one of the rules grants an identity a right.
    static func allows(
        _ rules: [AccessRule],
        _ permission: AccessRule.Permissions,
        _ identities: [FakeIdentity]
    ) -> Bool {
        rules.contains { rule in
            guard !rule.permissions.isDisjoint(with: permission) else { return false }
            if rule.scheme == "world" && rule.identity == "anyone" { return true }
            return identities.contains(FakeIdentity(scheme: rule.scheme, id: rule.identity))
        }
    }

    /// The rules of a new node, with the rules for its creator spelled out.
    static func rules(_ asked: [AccessRule], for identities: [FakeIdentity]) throws(ServerError) -> [AccessRule] {
        guard !asked.isEmpty else { throw .invalidACL }
        var rules: [AccessRule] = []
        for rule in asked where !rules.contains(rule) {
            switch rule.scheme {
            case "world" where rule.identity == "anyone": rules.append(rule)
            case "auth":
                let proved = identities.filter { $0.scheme == "digest" || $0.scheme == "sasl" }
                guard !proved.isEmpty else { throw .invalidACL }
                rules += proved.map {
                    AccessRule(permissions: rule.permissions, scheme: $0.scheme, identity: $0.id)
                }
            case "digest" where rule.identity.split(separator: ":").count == 2: rules.append(rule)
            case "ip" where !rule.identity.isEmpty: rules.append(rule)
            default: throw .invalidACL
            }
        }
        return rules
    }
}
