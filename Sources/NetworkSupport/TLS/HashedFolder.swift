import DistributedLocks
import NIOSSL
import SystemCLibrary

/// A folder of CAs with names from `openssl rehash`, and the bundle in it.
///
/// By default BoringSSL parses the whole bundle, and asks the folder only for other subjects. With the folder alone it
/// parses just the CA that it needs.
struct HashedFolder: Sendable {
    /// NIOSSL's first choice on Linux.
    static let system = HashedFolder(path: "/etc/ssl/certs")

    private static let maximumLength = 1 << 20

    let path: String

    var bundlePath: String { path + "/ca-certificates.crt" }

    /// Whether the folder has exactly the bundle's certificates for each subject of the bundle.
    ///
    /// The names matter too: a link keeps its old name if the file behind it is replaced.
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

    /// Like BoringSSL, this stops at the first missing number.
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

    /// BoringSSL tries only one CA of a name. Which one depends on what else it has loaded.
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

    /// A file that is too long counts as empty, so that it matches nothing.
    private static func contents(of path: String) -> [UInt8]? {
        // Every second file is missing, and its error message would be wasted.
        guard access(path, F_OK) == 0 else { return nil }
        let file = SmallFile(path, what: "the CA file", protection: .none)
        guard let bytes = try? file.read(atMost: maximumLength) else { return nil }
        return bytes.count <= maximumLength ? bytes : []
    }
}
