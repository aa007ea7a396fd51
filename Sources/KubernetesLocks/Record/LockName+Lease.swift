import DistributedLocks

// Maps a lock's name, which may be any text, to a valid name of a Kubernetes object. All clients must compute the same
// result, or they would not exclude each other.
extension LockName {
    /// The name of the Lease. A valid DNS subdomain stays as it is, so that other libraries find the Lease. Any other
    /// name becomes `slug--HASH`. So does one that already ends like that, which could otherwise collide with a hashed
    /// name.
    var leaseName: String {
        let (bytes, dot) = (bytes, UInt8(ascii: "."))
        let looksHashed =
            bytes.count > 34 && bytes.suffix(34).starts(with: "--".utf8) && OwnerID(text.suffix(32)) != nil
        let isValid =
            bytes.count <= 253 && bytes.split(separator: dot, omittingEmptySubsequences: false).allSatisfy(isDNSLabel)
        if isValid, !looksHashed { return text }
        let lower = bytes.prefix(40).map { (UInt8(ascii: "A")...UInt8(ascii: "Z")).contains($0) ? $0 + 32 : $0 }
        let slug = Array(lower.split { !isAlphanumeric($0) }.joined(separator: "-".utf8))
        return "\(slug.isEmpty ? "x" : String(decoding: slug, as: UTF8.self))--\(bytes.longDigest)"
    }
}

/// Whether a text has lower-case letters and digits, with hyphens only between them.
func isDNSLabel(_ bytes: ArraySlice<UInt8>) -> Bool {
    guard let first = bytes.first, let last = bytes.last else { return false }
    return isAlphanumeric(first) && isAlphanumeric(last)
        && bytes.allSatisfy { isAlphanumeric($0) || $0 == UInt8(ascii: "-") }
}

private func isAlphanumeric(_ byte: UInt8) -> Bool {
    (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
}
