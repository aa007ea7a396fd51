import DistributedLocks
import Logging
import TestSupport
import Testing

@testable import LockStores

/// One option of one kind of store.
private struct OptionCase: Sendable, CustomTestStringConvertible {
    let kind: StoreKind
    let option: StoreOption

    static let all = StoreRegistry.standard.kinds.flatMap { kind in
        kind.options.map { OptionCase(kind: kind, option: $0) }
    }

    var testDescription: String { "\(kind.name) \(option.name)" }

    var isForSentinels: Bool { option.name.hasPrefix("sentinel-") }

    /// The name of the option, or of the same option for the servers.
    var plainName: String { String(option.name.trimmingPrefix("sentinel-")) }

    /// A URL that is valid with this option, as far as that can be checked without files; no server listens at its
    /// port.
    func url(_ query: String) -> String {
        switch (kind.name, option.name) {
        case ("Redis", "db"): "unix:///nowhere?\(query)"
        case ("Redis", "sentinel-user"): "redis+sentinel://127.0.0.1:1/main?\(query)&sentinel-password-env=SECRET"
        case ("Redis", _) where isForSentinels: "redis+sentinel://127.0.0.1:1/main?\(query)"
        case ("Redis", "address-map"): "redis+cluster://127.0.0.1:1?\(query)"
        case ("Kubernetes", _): "kubernetes://nowhere?\(query)"
        case ("PostgreSQL", _): "postgres://127.0.0.1:1/shop?\(query)"
        case (_, "ca"), (_, "cert"), (_, "key"), (_, "server-name"), (_, "fingerprint"):
            "\(tlsScheme)://127.0.0.1:1?\(query)"
        case ("ZooKeeper", _): "zookeeper://user@127.0.0.1:1?\(query)"
        default: "redis://127.0.0.1:1?\(query)"
        }
    }

    private var tlsScheme: String { kind.name == "Redis" ? "rediss" : "zookeepers" }
}

@Suite struct StoreOptionTests {
    /// Has a password in every variable, except in those that libpq reads.
    private static func environment(_ name: String) -> String? {
        name == "UNSET" || name.contains("ü") || name.hasPrefix("PG") ? nil : "sesame"
    }

    /// Opens the store at a URL, which reads its files and connects to nothing.
    private static func open(_ url: String) throws(LockError) {
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        _ = try StoreRegistry.standard.store(at: url, environment: environment).open(logger)
    }

    private static func refusal(_ url: String) -> String? {
        do throws(LockError) {
            try open(url)
            return nil
        } catch {
            guard case .invalid(let message) = error else { return "not invalid: \(error)" }
            return message
        }
    }

    /// A value that is invalid for each option that takes a duration, a number or one of a few words.
    private static let nonsense = [
        "-1", "-1s", "5parsecs", "99999999999999999999", "1e3", "0x10", "NaN", "%20", "%C3%BC", "%F0%9F%94%92", "+1",
        "1%20x", "1.2.3s", "true", "%00",
    ]

    @Test(arguments: OptionCase.all)
    private func `Nonsense is refused in a sentence that names the option and what is valid`(_ test: OptionCase) {
        let option = test.option
        let takesWord = option.takes.hasPrefix("a duration") || option.takes.hasPrefix("a number")
        for value in Self.nonsense where takesWord || option.takes.contains(" or ") && option.usual == option.example {
            let message = Self.refusal(test.url("\(option.name)=\(value)"))
            #expect(message?.contains(option.name) == true, "\(value)")
            if value != "%00" { #expect(message?.contains(option.takes) == true, "\(value): \(message ?? "-")") }
        }
    }

    @Test(arguments: OptionCase.all)
    private func `A file, a name or a text that cannot be is refused with the option`(_ test: OptionCase) {
        let option = test.option
        let bad: [String] =
            switch test.plainName {
            case "user": ["a%20b", "%00"]
            case "tls", "fingerprint", "address-map", "require_auth": Self.nonsense
            case "prefix", "client-name", "lock-schema": [String(repeating: "a", count: 257)]
            case "password-env": ["UNSET", "%C3%BC"]
            case "server-name": ["10.0.0.1", "::1", "a%20b", "%C3%BC", String(repeating: "a", count: 300)]
            case "cert": ["/nowhere&\(test.isForSentinels ? "sentinel-" : "")key=/nowhere", "%C3%BC", "."]
            case "key": ["/nowhere", "%C3%BC", "."]
            case "ca", "password-file": ["/nowhere", "%C3%BC", ".", "/dev/null", String(repeating: "a", count: 300)]
            default: []
            }
        for value in bad {
            let message = Self.refusal(test.url("\(option.name)=\(value)"))
            #expect(message?.contains(test.plainName) == true, "\(value): \(message ?? "-")")
            #expect(message?.contains("sentinel") == test.isForSentinels, "\(value): \(message ?? "-")")
        }
        #expect(!bad.isEmpty || option.takes.hasPrefix("a ") || option.usual == option.example)
    }

    @Test(arguments: OptionCase.all)
    private func `An option that is empty, repeated or misspelt is refused with its name`(_ test: OptionCase) {
        let (name, example) = (test.option.name, test.option.example)
        #expect(Self.refusal(test.url("\(name)="))?.contains("the option \(name) of") == true)
        #expect(Self.refusal(test.url(name))?.contains("is empty") == true)
        let twice = Self.refusal(test.url("\(name)=\(example)&\(name)=\(example)"))
        #expect(twice?.contains("the option \(name) is in") == true && twice?.contains("twice") == true)
        for misspelt in [name.uppercased(), name + "s", String(name.dropLast())] where misspelt.count > 2 {
            let message = Self.refusal(test.url("\(misspelt)=\(example)"))
            #expect(message?.contains("unknown option \"\(misspelt)\"") == true)
            #expect(message?.contains("did you mean") == true, "\(message ?? "-")")
        }
        let unknown = Self.refusal(test.url("nonsense-of-mine=1"))
        #expect(unknown?.contains("did you mean") == false)
        for option in test.kind.options { #expect(unknown?.contains(option.name) == true) }
    }

    @Test(arguments: OptionCase.all)
    private func `The example of an option is valid, and passed on unless it is the usual value`(
        _ test: OptionCase
    ) throws {
        let option = test.option
        guard !["password-file", "cert", "key"].contains(test.plainName) else { return }
        let pair = "\(option.name)=\(option.example)"
        let store = try StoreRegistry.standard.store(at: test.url(pair), environment: Self.environment)
        // Once set, these also limit a slow DNS lookup, or the pause of a new server. So even their usual values count.
        let isAlwaysPassedOn =
            ["timeout", "connect-timeout"].contains(option.name)
            || option.name == "restart-grace" && test.kind.name == "Redis"
        #expect(
            store.url.replacing("%3D", with: "=").contains(pair)
                == (option.example != option.usual || isAlwaysPassedOn),
            "\(store.url)"
        )
        guard let usual = option.usual, option.takes.hasPrefix("a ") || option.usual == option.example else { return }
        guard !["ca", "server-name"].contains(option.name), usual != "0" || option.name == "db" else { return }
        let same = try StoreRegistry.standard.store(
            at: test.url("\(option.name)=\(usual)"),
            environment: Self.environment
        )
        #expect(same.url.contains("\(option.name)=") == isAlwaysPassedOn)
    }

    @Test func `Options for TLS are refused where there is none`() {
        for kind in ["redis", "zookeeper"] {
            for name in ["ca", "cert", "key", "server-name", "fingerprint"] {
                #expect(
                    Self.refusal("\(kind)://a?\(name)=x")?.contains("\(name) is for TLS only; write \(kind)s://")
                        == true
                )
            }
        }
    }
}
