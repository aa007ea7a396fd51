import DistributedLocks
import NetworkSupport
import TestSupport
import Testing

@testable import KubernetesLocks

/// Which proxy the Kubernetes store takes from `HTTPS_PROXY` and `NO_PROXY`. No error or description may show the
/// proxy's password, which is "sesame" here.
@Suite struct ProxyChoiceTests {
    private func proxy(for host: String = "api.test", _ variables: [String: String]) throws -> Proxy? {
        try ProxyVariables { variables[$0] }.proxy(for: HostAddress(host: host, port: 443))
    }

    @Test(
        arguments: [
            ("localhost", ""), ("127.0.0.2", ""), ("::1", ""), ("a.test", "*"), ("a.test", "x,, A.Test "),
            ("b.a.test", "a.test"), ("b.a.test", ".a.test"), ("b.a.test", "*.a.test"), ("a.test", "a.test:443"),
            ("10.96.0.1", "10.96.0.1"), ("10.96.0.1", "10.96.0.1:443"), ("10.111.0.1", "10.96.0.0/12"),
            ("fd00::1", "fd00:0::1"), ("fd00::1", "[fd00::1]:443"), ("fd00::1", "fc00::/7"),
            ("::ffff:10.0.0.1", "10.0.0.0/8"),
        ] as [(String, String)]
    )
    func `Loopback and the hosts of NO_PROXY bypass even a malformed proxy`(host: String, list: String) throws {
        #expect(try proxy(for: host, ["HTTPS_PROXY": "ftp://", "no_proxy": list]) == nil)
    }

    @Test(
        arguments: [
            ("ba.test", "a.test"), ("a.test", ".a.test"), ("a.test", "*.a.test"), ("a.test", "a.test:80"),
            ("a.test", "0.0.0.0/0"), ("10.96.0.1", "0.1,.svc"), ("10.96.0.1", "10.96.0.1:80"),
            ("10.112.0.1", "10.96.0.0/12"), ("10.0.0.1", "::/0,10.0.0.1/33,10.0.0.1/-1,/,:, "),
        ] as [(String, String)]
    )
    func `A host that NO_PROXY does not match uses the proxy`(host: String, list: String) throws {
        #expect(try proxy(for: host, ["https_proxy": "p", "NO_PROXY": list, "no_proxy": "*"]) != nil)
    }

    @Test func `HTTPS_PROXY overrides https_proxy unless it is empty`() throws {
        #expect(try proxy(["HTTPS_PROXY": "a", "https_proxy": "b"])?.address.host == "a")
        #expect(try proxy(["HTTPS_PROXY": "", "https_proxy": "b"])?.address.host == "b")
        #expect(try proxy(["HTTP_PROXY": "a", "ALL_PROXY": "a"]) == nil)
    }

    @Test(arguments: [
        "p:3128": "p:3128", "HTTP://p/": "p:80", "https://a@b:@p": "p:443", "socks5h://[::1]": "[::1]:1080",
    ])
    func `A proxy URL has a default scheme and port`(url: String, address: String) throws {
        #expect(try proxy(["HTTPS_PROXY": url])?.address.description == address)
    }

    @Test(arguments: ["ftp://u:sesame@p", "http://u:sesame", "u:sesame%@p", "u:sesame/@p", "sesame@", "p:0", "a,b"])
    func `The error for a malformed proxy URL names the variable, but not its value`(url: String) throws {
        let error = try #require(throws: LockError.self) { try proxy(["https_proxy": url]) }
        #expect(error.description.contains("https_proxy"))
        #expect(!error.description.contains("sesame"))
    }

    @Test func `Printing a configuration or a proxy does not show the proxy's password`() throws {
        let variables = ["HTTPS_PROXY": "u:sesame@p"]
        let configuration = try KubernetesConfiguration(url: "kubernetes:", fallbackPasswordVariable: nil) {
            variables[$0]
        }
        let shown = Secret.shown(configuration) + Secret.shown(try proxy(variables) as Any)
        #expect(!shown.contains("sesame"))
    }
}
