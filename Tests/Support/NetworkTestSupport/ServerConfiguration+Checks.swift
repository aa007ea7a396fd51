package import DistributedLocks
import DistributedLocksTesting
package import NetworkSupport
import TestSupport
import Testing

extension ServerConfiguration {
    /// Reads a URL. The variable `SECRET` is `from it`, and `USUAL` counts if the URL names no password.
    package static func read(_ url: String, usual: String? = nil) throws(LockError) -> Self {
        try Self(url: url, fallbackPasswordVariable: "USUAL") { ["SECRET": "from it", "USUAL": usual][$0] ?? nil }
    }

    /// Expects that a URL has a meaning, and that its public URL is this one and has the same meaning.
    package static func expect(_ url: String, means meaning: Self, publicURL: String) throws where Self: Equatable {
        let configuration = try read(url)
        #expect(configuration == meaning, "\(url)")
        #expect(configuration.publicURL == publicURL)
        if !configuration.hasWrittenPassword { #expect(try read(configuration.publicURL) == meaning, "\(url)") }
    }

    /// Expects that nothing that is said or shown of URLs has their password in it.
    ///
    /// - Parameters:
    ///   - shapes: URLs, right and wrong, with `_` in the place of the password.
    ///   - seed: Of the passwords.
    package static func expectHiddenPasswords(in shapes: [String], seed: UInt64) async {
        var random = SeededGenerator(seed: seed)
        var (accepted, refused) = (0, 0)
        for _ in 0..<20 {
            await Task.yield()
            let secret = Secret.random(using: &random)
            for written in [secret, PercentCoding.encode(secret), PercentCoding.encode(secret, also: "@/?#")] {
                for shape in shapes {
                    let (text, isError) = shown(shape.replacing("_", with: written))
                    if isError { refused += 1 } else { accepted += 1 }
                    #expect(!text.contains(secret) && !text.contains(written), "\(shape) with \(secret)")
                }
            }
        }
        #expect(accepted > 100 && refused > 100)
    }

    /// Everything that can be had of a URL as text.
    private static func shown(_ url: String) -> (text: String, isError: Bool) {
        do {
            let configuration = try read(url)
            // A name without a colon before it is a host, and hosts are shown.
            guard let credentials = configuration.credentials else { return ("", false) }
            let text = "\(configuration.label) \(configuration.publicURL)"
            return (text + Secret.shown(configuration) + Secret.shown(credentials), false)
        } catch {
            return (Secret.shown(error), true)
        }
    }
}

extension LockError {
    /// The text of `invalid`; `nil` for every other error.
    package var invalidReason: String? { if case .invalid(let reason) = self { reason } else { nil } }
}
