public import DistributedLocks
import SystemCLibrary

/// Finds the store that a text names: a URL, the path of a folder, or `local`.
///
/// ```swift
/// let store = try StoreRegistry.standard.store(at: "redis://db1?prefix=app:").open(logger)
/// ```
public struct StoreRegistry: Sendable {
    /// The kinds of stores that are known.
    public let kinds: [StoreKind]

    /// The stores of this package whose traits are disabled. A URL of one of them is refused with the trait's name.
    package let disabledStores: [StoreTrait]

    /// The word that names the default folder.
    package static let local = "local"

    /// A registry of some kinds of stores.
    public init(_ kinds: [StoreKind]) {
        self.init(kinds, disabledStores: [])
    }

    package init(_ kinds: [StoreKind], disabledStores: [StoreTrait]) {
        self.kinds = kinds
        self.disabledStores = disabledStores
    }

    /// The kinds whose URLs are recognized: messages and help name the same ones in every build.
    package var recognizedKinds: [StoreKind] { kinds + disabledStores.map(\.placeholder) }

    /// The environment variables that passwords are taken from.
    package var passwordVariables: [String] { kinds.compactMap(\.passwordVariable) }

    /// The kind of store whose URLs begin like `text`; `nil` for paths and texts that are not known.
    public func kind(of text: String) -> StoreKind? {
        if let colon = text.unicodeScalars.firstIndex(of: ":"), let kind = kinds.first(withScheme: text[..<colon]) {
            return kind
        }
        // A folder that exists may be named `user=a/locks`.
        return kinds.first { $0.isOtherNotation(text) && (text.contains("://") || !Self.isFolder(text)) }
    }

    /// The disabled store that a URL names.
    package func disabledStore(of text: String) -> StoreTrait? {
        guard !disabledStores.isEmpty, kind(of: text) == nil else { return nil }
        // PostgreSQL also reads `jdbc:postgresql://` and `postgresql+psycopg://`.
        let url = text.lowercased().trimmingPrefix("jdbc:").unicodeScalars
        guard let colon = url.firstIndex(of: ":") else { return nil }
        let scheme = String(url[..<colon].prefix { $0 != "+" })
        return disabledStores.first { $0.schemes.contains(scheme) }
    }

    /// Finds the store that a text names. Nothing is opened.
    ///
    /// - Parameters:
    ///   - text: A URL, the path of a folder with a slash in it, or `local` for `FileStore.defaultDirectory()`, which
    ///     only the processes of this user on this machine share.
    ///   - environment: Looks up environment variables, for passwords; the environment of this process if `nil`.
    /// - Returns: The store.
    /// - Throws: `LockError.invalid` with the mistake and a valid form. It never contains a password.
    public func store(
        at text: String,
        environment: StoreKind.Environment? = nil
    ) throws(LockError) -> NamedStore {
        let environment = environment ?? processVariable
        let meant = text.withoutUnseenEnds
        guard !meant.isEmpty else { throw .invalid("the store must not be empty; name a server, a folder, or local") }
        if meant == Self.local { return .folder(FileStore.defaultDirectory()) }
        guard !text.utf8.contains(0) else { throw .invalid("the store must not have a zero byte in it") }
        try Self.refuseCommentAndLines(meant)
        if let store = disabledStore(of: meant) { throw store.disabledError }
        try refuseServerWithoutScheme(meant)
        // A folder may have any name, also one that ends with a blank; opening it warns of that.
        if ["./", "../"].contains(where: { text.utf8.starts(with: $0.utf8) }) { return .folder(text) }
        if let kind = kind(of: meant) {
            return try kind.read(kind.passwordVariable == nil ? text : meant, environment)
        }
        if !text.isAbsolutePath { try refuseSpoiledURL(meant) }
        guard Self.isFolder(text) else {
            let hasGroup = text.isAbsolutePath && FileURL("file://" + text)?.group != nil
            throw hasGroup ? .invalid("?group= needs a URL; write file:// before the path") : notUnderstood
        }
        guard meant.utf8.first != UInt8(ascii: "~"), meant.utf8.first != UInt8(ascii: "$") else {
            throw .invalid(
                "the store begins with ~ or $, which only a shell expands; write the absolute path of the folder"
            )
        }
        return .folder(text)
    }

    /// The error for a text in no known notation. It does not repeat the text, any part of which may be a password.
    private var notUnderstood: LockError {
        let forms = kindsWithHosts.map(\.example).joined(separator: " or ")
        let server = forms.isEmpty ? "" : ", or \(forms) for a server\(passwordAdvice)"
        return .invalid(
            """
            the store is neither a URL nor a folder (not shown: it may hold a password); write ./folder for a folder, \
            local for the default folder\(server)
            """
        )
    }

    private var kindsWithHosts: [StoreKind] { recognizedKinds.filter { $0.passwordVariable != nil } }

    private var passwordAdvice: String {
        ", with its password in " + kindsWithHosts.compactMap(\.passwordVariable).joined(separator: " or ")
    }

    /// Whether a text without a scheme is a path, and not a host or a connection string in another notation.
    private static func isFolder(_ text: String) -> Bool {
        guard text.utf8.contains(UInt8(ascii: "/")) else { return false }
        guard !text.isAbsolutePath else {
            // The path of a socket, or `//host`, with options.
            let query = text.utf8.drop { $0 != UInt8(ascii: "?") }
            return !query.contains(UInt8(ascii: "=")) && !text.lowercased().contains("password=")
        }
        // Folders that exist may have any name.
        var missing = text.pathParts[...]
        var existing = "."
        while let part = missing.first, access("\(existing)/\(part)", F_OK) == 0 {
            existing += "/\(part)"
            missing.removeFirst()
        }
        let parents = missing.dropLast().joined().utf8
        return !missing.contains { mayHoldSecret($0) } && !parents.contains { " \t,;\"'".utf8.contains($0) }
    }

    /// Refuses what files of settings add. To drop it would give this version other locks than earlier ones use.
    private static func refuseCommentAndLines(_ text: String) throws(LockError) {
        let scalars = text.unicodeScalars
        guard !zip(scalars, scalars.dropFirst()).contains(where: { $0.properties.isWhitespace && $1 == "#" }) else {
            throw .invalid(
                "a comment (# …) follows the store; put it on a line of its own, or write # as %23 in a URL"
            )
        }
        guard !scalars.contains("\n") else { throw .invalid("the store has several lines; name one store") }
    }

    /// Refuses `//host:port` and `host:port`, which do not say what kind of server they name.
    private func refuseServerWithoutScheme(_ text: String) throws(LockError) {
        let hasSlashes = text.utf8.starts(with: "//".utf8)
        let address = hasSlashes ? String(text.unicodeScalars.dropFirst(2)) : text
        guard kind(of: text) == nil, let hosts = address.allPathParts.first, !hosts.isEmpty else { return }
        let ports = hosts.unicodeScalars.split(separator: ",").compactMap { host in
            host.lastIndex(of: ":").map { Substring(host[$0...].dropFirst()) }
        }
        let hasPort = !ports.isEmpty && ports.allSatisfy { decimal($0) != nil }
        // A folder of the root folder may be written with two slashes, if more follows.
        guard hasPort || hasSlashes && (hosts == address || hosts.utf8.contains(UInt8(ascii: "@"))) else { return }
        let problem = "the store does not say what kind of server it is"
        guard Self.isPlainAddress(address) else {
            throw .invalid("\(problem); write \(servers("host", port: ports.last))\(passwordAdvice)")
        }
        throw .invalid("\(problem); did you mean \(servers(address, port: ports.last))?")
    }

    /// Whether a text is `host:port[,host:port…][/path]` or one host, and nothing else, so that it can be repeated.
    private static func isPlainAddress(_ text: String) -> Bool {
        let parts = text.allPathParts
        let servers = parts[0].split(separator: ",", omittingEmptySubsequences: false)
        let isName = { (text: Substring) in !text.contains(":") && HostName.isValid(String(text)) }
        return parts.dropFirst().allSatisfy { $0.isEmpty || isName($0) }
            && servers.allSatisfy { server in
                guard let colon = server.firstIndex(of: ":") else { return servers.count == 1 && isName(server) }
                return isName(server[..<colon]) && decimal(server[colon...].dropFirst()).map { $0 <= 65_535 } == true
            }
    }

    /// The URLs of a server, for each kind of server, or for the one that usually has the port.
    private func servers(_ address: String, port: Substring? = nil) -> String {
        let servers = kindsWithHosts
        let usual = servers.filter { kind in
            guard let port, let url = try? kind.read(kind.example, { _ in nil }).url else { return false }
            return url == "\(kind.example):\(port)"
        }
        return (usual.isEmpty ? servers : usual).map { $0.example.replacing("host", with: address) }
            .joined(separator: " or ")
    }

    /// Refuses a malformed URL: its first word is a scheme, or is followed by a colon or two slashes.
    private func refuseSpoiledURL(_ text: String) throws(LockError) {
        let word = Substring(text.unicodeScalars.prefix { $0 != ":" && $0 != "/" })
        let rest = text.unicodeScalars[word.endIndex...]
        if let kind = recognizedKinds.first(withScheme: word), !rest.isEmpty {
            throw .invalid(
                "a store that begins with \"\(word)\" is written \(kind.example); for a folder of that name write ./\(word)"
            )
        }
        guard rest.first == ":" || rest.starts(with: "//".unicodeScalars) else { return }
        let examples = recognizedKinds.map(\.example).joined(separator: ", ")
        let nearest = Spelling.nearest(to: String(word), among: recognizedKinds.flatMap(\.schemes))
        // Any other word may be a user or a password.
        let isScheme = rest.starts(with: "://".unicodeScalars) && HostName.isValid(String(word.filter { $0 != "+" }))
        guard nearest != nil && !mayHoldSecret(word) || isScheme else { throw notUnderstood }
        let guess = nearest.map { "; did you mean \($0)? This" } ?? "; this"
        throw .invalid(
            "unknown store \"\(word):\"\(guess) version knows \(examples); a folder is written ./folder"
        )
    }
}

extension [StoreKind] {
    package func first(withScheme scheme: some StringProtocol) -> StoreKind? {
        let scheme = scheme.lowercased()
        return first { $0.schemes.contains(scheme) }
    }
}
