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

    @Test func `An error of TLS has its remedy`() {
        #expect(text.describe(NIOSSLError.uncleanShutdown).contains("is it the port for TLS (zookeepers://)?"))
        #expect(text.describe(NIOSSLExtraError.failedToValidateHostname).contains("server-name="))
        #expect(text.describe(NIOSSLError.handshakeFailed(.sslError([]))).contains("cert=…, key=…"))
    }
}
