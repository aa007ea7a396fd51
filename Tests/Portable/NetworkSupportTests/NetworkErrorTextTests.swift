import NIOCore
import NIOSSL
import SystemCLibrary
import Testing

@testable import NetworkSupport

@Suite struct NetworkErrorTextTests {
    private let text = NetworkErrorText(tlsScheme: "zookeepers")

    @Test func `Errors of the system have its own texts`() {
        #expect(
            text.describe(IOError(errnoCode: ECONNREFUSED, reason: "connect"))
                == "Connection refused [errno \(ECONNREFUSED)]"
        )
        #expect(text.describe(ChannelError.connectTimeout(.milliseconds(1_500))) == "no answer within 1500 ms")
        #expect(text.describe(ChannelError.ioOnClosedChannel) == "the server closed the connection at once")
    }

    @Test func `A connection that ends after the handshake is not blamed on the port`() {
        #expect(text.describe(NIOSSLError.uncleanShutdown) == "the server closed the connection")
    }

    @Test func `An error of TLS has its remedy`() {
        let hangUp = NIOSSLError.handshakeFailed(.sslError([.eofDuringHandshake]))
        #expect(text.describe(hangUp).contains("is it the port for TLS (zookeepers://)?"))
        #expect(text.describe(NIOSSLExtraError.failedToValidateHostname).contains("server-name="))
        #expect(text.describe(NIOSSLError.handshakeFailed(.sslError([]))).contains("cert=…, key=…"))
    }
}
