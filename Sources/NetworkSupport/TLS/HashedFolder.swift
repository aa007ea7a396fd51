import DistributedLocks
import NIOSSL
import SystemCLibrary

/// The system's folder of CAs, with one file for each under a name from `openssl rehash`, and a bundle of them all.
///
/// By default BoringSSL parses the whole bundle, which is slow, and searches the folder only for other subjects. Given
/// the folder alone, it parses just the CA that it needs. This type decides whether that shortcut is safe: it must not
/// change any verdict, so in doubt the bundle is loaded.
struct HashedFolder: Sendable {
    /// The first place where NIOSSL searches for the system's CAs on Linux.
    static let system = HashedFolder(path: "/etc/ssl/certs")

    private static let maximumLength = 1 << 20

    let path: String

    var bundlePath: String { path + "/ca-certificates.crt" }

    /// Whether the folder has exactly the bundle's certificates for each subject of the bundle.
    ///
    /// Each must be under the hash of its subject, where BoringSSL will search. This needs a check, since a link
    /// keeps its old name if the file behind it is replaced.
    func canReplaceBundle(at now: UnixTime) -> Bool {
        guard let blocks = Self.contents(of: bundlePath).flatMap(PEMBlock.all), !blocks.isEmpty else { return false }
        var textsByHash: [String: [String]] = [:]
        for block in blocks {
            guard let hash = SubjectHash.of(block) else { return false }
            textsByHash[hash, default: []].append(block.text)
        }
        return textsByHash.allSatisfy { hash, texts in
            hasExactly(texts, under: hash) && Self.areInterchangeable(texts, at: now)
        }
    }

    /// Whether the files `HASH.0`, `HASH.1` and so on have these PEM texts and no others. Like BoringSSL, this stops at
    /// the first missing file.
    private func hasExactly(_ texts: [String], under hash: String) -> Bool {
        var missing = texts
        var number = 0
        while let bytes = Self.contents(of: "\(path)/\(hash).\(number)") {
            let text = String(decoding: bytes, as: UTF8.self)
            guard missing.contains(text) else { return false }
            missing.removeAll { $0 == text }
            number += 1
        }
        return missing.isEmpty
    }

    /// Whether CAs of one name all give the same verdicts. BoringSSL tries only one of them, and which one depends on
    /// what else it has loaded.
    private static func areInterchangeable(_ texts: [String], at now: UnixTime) -> Bool {
        guard texts.count > 1 else { return true }
        let originals = (try? NIOSSLCertificate.fromPEMBytes(Array(texts.joined().utf8))) ?? []
        let fit = TrustAnchors(originals, at: now).issuers.filter { $0.isRoot && !$0.extensions.has(.nameConstraints) }
        guard fit.count == texts.count, let first = fit.first else { return false }
        return fit.allSatisfy {
            key(of: $0) == key(of: first) && $0.extensions.pathLength == first.extensions.pathLength
        }
    }

    private static func key(of certificate: Certificate) -> [UInt8]? {
        try? certificate.original.extractPublicKey().toSPKIBytes()
    }

    /// `nil` if the file is missing or unreadable. A file that is too long counts as empty, so it matches nothing.
    private static func contents(of path: String) -> [UInt8]? {
        // Each scan of a hash ends at a missing file. This saves building an error message for it.
        guard access(path, F_OK) == 0 else { return nil }
        let file = SmallFile(path, what: "the CA file", protection: .none)
        guard let bytes = try? file.read(atMost: maximumLength) else { return nil }
        return bytes.count <= maximumLength ? bytes : []
    }
}
