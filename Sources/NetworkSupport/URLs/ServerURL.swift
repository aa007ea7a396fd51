package import DistributedLocks

/// The parts of a URL that names servers, decoded, and not yet judged.
///
/// No error repeats the text where a user, a password or a host is expected: in a malformed URL, any part of it may be
/// the password.
package struct ServerURL<Configuration: ServerConfiguration>: Sendable {
    /// In lower case.
    package let scheme: String
    package private(set) var user: String?
    package private(set) var password: String?
    /// The text between the user and the path.
    package let servers: Substring
    /// The path with its first slash; empty without a path. Not decoded.
    package let path: Substring
    package private(set) var options: [String: String] = [:]

    /// Takes a URL apart: sign by sign of Unicode, and not by characters, since a sign (such as U+0301) that joins a
    /// colon, a slash or an @ to one character must not hide it.
    ///
    /// - Throws: `LockError.invalid`.
    package init(_ text: String) throws(LockError) {
        let text = text.unicodeScalars
        let start = text.firstIndex(of: ":") ?? text.endIndex
        scheme = String(text[..<start]).lowercased()
        guard Configuration.schemes.contains(scheme), text[start...].starts(with: "://".unicodeScalars) else {
            throw .invalid(Configuration.forms)
        }
        let rest = text[start...].dropFirst(3)
        let authority = rest.prefix { !["/", "?", "#"].contains($0) }
        let tail = rest[authority.endIndex...]
        guard !tail.contains("@"), !tail.contains("#") else {
            throw .invalid(
                "in a \(Configuration.service) URL an @ after the host is written %40, and # %23; in a password also / %2F and ? %3F"
            )
        }
        path = Substring(tail.prefix { $0 != "?" })
        servers = Substring(authority.lastIndex(of: "@").map { authority[authority.index(after: $0)...] } ?? authority)
        if servers.startIndex != authority.startIndex {
            try readUser(authority.prefix(upTo: servers.startIndex).dropLast())
        }
        try Self.refuseMisplacedOption(in: path.unicodeScalars, after: ";,& \t")
        if path.endIndex != tail.endIndex { try readOptions(tail[path.endIndex...].dropFirst()) }
    }

    private mutating func readUser(_ text: Substring.UnicodeScalarView) throws(LockError) {
        let service = Configuration.service
        guard !text.contains("@") else {
            throw .invalid("an @ in the user or password of a \(service) URL is written %40")
        }
        let colon = text.firstIndex(of: ":")
        let (name, secret) = (text[..<(colon ?? text.endIndex)], colon.map { text[$0...].dropFirst() })
        guard let name = PercentCoding.decode(Substring(name)),
            let secret = secret.map({ PercentCoding.decode(Substring($0)) }) ?? ""
        else {
            throw .invalid(
                "in the user and password of a \(service) URL, % is followed by two hexadecimal digits; % itself is %25"
            )
        }
        guard colon == nil || !secret.isEmpty else {
            throw .invalid("the password in the \(service) URL is empty; leave out its colon, or give one")
        }
        guard !(name.isEmpty && secret.isEmpty) else {
            throw .invalid(
                "there is no user and no password before the @ of the \(service) URL; leave it out, or give them"
            )
        }
        user = name.isEmpty ? nil : name
        password = secret.isEmpty ? nil : secret
    }

    /// Refuses an option behind another separator than `&`. It would become a part of a prefix or a path, and so select
    /// other locks than were meant, and appear in messages.
    private static func refuseMisplacedOption(in text: Substring.UnicodeScalarView, after separators: String)
        throws(LockError)
    {
        let names = Configuration.options.map(\.option.name) + ["password", "user", "username", "ssl", "tls"]
        for index in text.indices where separators.unicodeScalars.contains(text[index]) {
            let rest = text[index...].dropFirst()
            let word = rest.prefix { $0.properties.isAlphabetic || $0 == "-" || $0 == "_" }
            guard !word.isEmpty, rest[word.endIndex...].first == "=" else { continue }
            // A prefix such as `env=prod,team=shop:` has no option in it.
            guard text[index] == ";" || text[index] == "?" || names.contains(String(word).lowercased()) else {
                continue
            }
            let code = PercentCoding.encode(String(text[index]))
            throw .invalid(
                "an option follows \"\(text[index])\" in the \(Configuration.service) URL; write ?name=value&name=value, or \(code) for the character itself"
            )
        }
    }

    /// Whether a text looks like `pool_size` or `poolSize`.
    private static func isOptionName(_ name: String) -> Bool {
        let parts = name.split(omittingEmptySubsequences: false, whereSeparator: \.isUppercase)
        return parts.joined().allSatisfy { $0.isLowercase || $0 == "-" || $0 == "_" }
            && (parts.count == 1 || parts.allSatisfy { $0.count >= 3 })
    }

    private mutating func readOptions(_ text: Substring.UnicodeScalarView) throws(LockError) {
        let service = Configuration.service
        let names = Configuration.options.map(\.option.name)
        for part in text.split(separator: "&", omittingEmptySubsequences: false) {
            let name = String(part.prefix { $0 != "=" })
            guard names.contains(name) || Configuration.otherOptionNames.contains(name) else {
                let list = names.joined(separator: ", ")
                let nearest = Spelling.nearest(to: name, among: names + Configuration.otherOptionNames)
                let guess = nearest.map { "did you mean \($0)? There" } ?? "there"
                // Anything but `word=value` may be a password, or a part of one.
                let isWord = name.utf8.count <= 32 && Self.isOptionName(name)
                let isShown = nearest != nil || isWord && part.contains("=") && part.last != "="
                let shown = isShown ? " \"\(name)\"" : ""
                throw .invalid("unknown option\(shown) in the \(service) URL; \(guess) are \(list)")
            }
            try Self.refuseMisplacedOption(in: part, after: ";,? \t")
            guard let value = PercentCoding.decode(Substring(part.dropFirst(name.unicodeScalars.count + 1))) else {
                throw .invalid(
                    "in the option \(name) of the \(service) URL, % is followed by two hexadecimal digits; % itself is %25"
                )
            }
            guard !value.isEmpty else {
                throw .invalid("the option \(name) of the \(service) URL is empty; leave it out")
            }
            guard options.updateValue(value, forKey: name) == nil else {
                throw .invalid("the option \(name) is in the \(service) URL twice")
            }
        }
    }
}
