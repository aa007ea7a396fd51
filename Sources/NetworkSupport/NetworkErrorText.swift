import DistributedLocks
import NIOCore
import NIOPosix
import NIOSSL
import SystemCLibrary

/// The texts of network errors.
struct NetworkErrorText: Sendable {
    /// The scheme of URLs with TLS: `rediss`.
    let tlsScheme: String

    /// The text of an error, with the remedy where it is known.
    func describe(_ error: any Error) -> String {
        switch error {
        case let error as IOError:
            return "\(PlatformErrno(code: error.errnoCode).text) \(LockError.Cause.system(errno: error.errnoCode))"
        case ChannelError.connectTimeout(let amount): return "no answer within \(amount.nanoseconds / 1_000_000) ms"
        // Only after a handshake that has succeeded.
        case NIOSSLError.uncleanShutdown: return "the server closed the connection"
        case let error as NIOSSLError: return describe(tls: "\(error)")
        case let error as BoringSSLError: return describe(tls: "\(error)")
        case let error as NIOSSLExtraError: return describe(tls: "\(error)")
        case is ChannelPipelineError, ChannelError.ioOnClosedChannel: return "the server closed the connection at once"
        default: return "\(error)"
        }
    }

    /// Whether waiting does not resolve an error: the server does not speak TLS, or its certificate is not the right
    /// one.
    func isHopeless(_ error: any Error) -> Bool {
        switch error {
        case NIOSSLError.uncleanShutdown, NIOSSLError.handshakeFailed(.syscallError): false
        case let error as NIOSSLError where Self.isEndOfStream("\(error)"): false
        case is NIOSSLError, is BoringSSLError, is NIOSSLExtraError, is CertificateRefusal: true
        default: false
        }
    }

    /// Whether the server has hung up in the middle of the handshake.
    private static func isEndOfStream(_ text: String) -> Bool { text.contains("EOF during") }

    /// The texts of TLS errors.
    private func describe(tls text: String) -> String {
        if text.contains("CERTIFICATE_VERIFY_FAILED") {
            return "its certificate is not trusted, or not valid now; if you have a private CA, name it (ca=…)"
        }
        if text.contains("failedToValidateHostname") {
            return "its certificate is for another name; say which one to expect (server-name=…) if that is right"
        }
        if text.contains("WRONG_VERSION_NUMBER") || Self.isEndOfStream(text) {
            return "it does not speak TLS there, or ended the connection; is it the port for TLS (\(tlsScheme)://)?"
        }
        if text.contains("HANDSHAKE_FAILURE_ON_CLIENT_HELLO") {
            return
                "it has no TLS algorithm in common with this client; give it an RSA, ECDSA or Ed25519 key, not RSA-PSS or Ed448"
        }
        return
            "the TLS handshake failed; does it require a client certificate (cert=…, key=…)? (\(Self.reason(in: text)))"
    }

    /// The reason that the TLS library gives, without its place in the library's source.
    private static func reason(in text: String) -> String {
        let words = text.split { !($0.isLetter || $0.isNumber || $0 == "_") }
        return words.last { $0.contains("_") && $0.allSatisfy { $0 == "_" || $0.isUppercase } }.map(String.init)
            ?? "no reason given"
    }
}
