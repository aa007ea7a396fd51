package import DistributedLocks
import NIOCore
import SystemCLibrary

/// Why an attempt to connect has failed.
package struct ConnectionFailure: Error, Hashable, Sendable {
    /// Whether a later attempt may succeed.
    package enum Kind: Hashable, Sendable {
        /// A later attempt may succeed: the server does not listen, is silent, loads its data, or has no leader.
        case passing
        /// The server refuses the credentials.
        case denied
        /// The driver cannot use the server.
        case unsupported
        /// The server answers, but cannot do what every connection needs.
        case failed
        /// Waiting does not help: another protocol, a certificate that is not trusted.
        case unusable
    }

    /// Whether a later attempt may succeed.
    package var kind: Kind
    /// What happened, for people.
    package var reason: String
    /// The address that was tried; `nil` for none.
    package var address: String?
    /// Whether the other side has reset the connection.
    package private(set) var isReset = false
    /// Whether the other side has closed it.
    package var isClosedByServer = false
    /// Whether the server is there, and only takes no more connections for now: it is worth to wait for longer than for
    /// one that is not.
    package var isFull = false
    /// The pause before the next round, in place of the usual one. While it is short, a passing failure ends no wait.
    package var retryAfter: Duration?
    /// Whether a proxy has rejected the login without saying if that is final.
    package var mayBeDenial = false
    /// Whether the address may lead to a suitable server the next time, as that of a load balancer does.
    package var mayLeadElsewhere = false

    /// A failure at no address yet.
    package init(_ kind: Kind, _ reason: String) {
        self.kind = kind
        self.reason = reason
    }

    /// Reads a failure of the network, or of a driver.
    init(_ error: any Error, _ words: NetworkErrorText) {
        switch error {
        case let failure as ConnectionFailure: self = failure
        case let error as LockError: self.init(error)
        default:
            self.init(words.isHopeless(error) ? .unusable : .passing, words.describe(error))
            isReset = (error as? IOError)?.errnoCode == ECONNRESET
            isClosedByServer = error is ChannelPipelineError || error as? ChannelError == .ioOnClosedChannel
        }
    }

    /// Reads an error of a ``Dialer``.
    package init(dialing error: any Error, tlsScheme: String) {
        self.init(error, NetworkErrorText(tlsScheme: tlsScheme))
    }

    /// Makes a failure of a driver's error about a server.
    package init(_ error: LockError) {
        switch error {
        case .denied(_, let reason): self.init(.denied, reason)
        case .unsupported(_, let feature): self.init(.unsupported, feature)
        case .storeFailed(_, let reason): self.init(.failed, reason)
        case .unreachable(_, let reason): self.init(.passing, reason)
        default: self.init(.unusable, "\(error)")
        }
    }

    /// The same failure, at an address.
    package func at(_ address: String) -> ConnectionFailure {
        var failure = self
        failure.address = failure.address ?? address
        return failure
    }

    /// The error for users.
    ///
    /// - Parameter store: The label of the store.
    /// - Returns: An error with the address and the reason.
    package func lockError(store: String) -> LockError {
        let text = address.map { "\($0): \(reason)" } ?? reason
        return switch kind {
        case .passing, .unusable: .unreachable(store: store, reason: text)
        case .denied: .denied(store: store, reason: text)
        case .unsupported: .unsupported(store: store, feature: reason)
        case .failed: .storeFailed(store: store, reason: text)
        }
    }
}
