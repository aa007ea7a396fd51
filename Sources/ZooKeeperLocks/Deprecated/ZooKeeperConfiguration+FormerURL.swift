import NetworkSupport

extension ZooKeeperConfiguration {
    /// A URL with the present names of its options: `naming` is `recipe` now, `names` is `path-mapping`, and its value
    /// `paths` is `nested`.
    ///
    /// - Parameter url: Any URL. One of another store stays as it is, and so does what is wrong in it.
    /// - Returns: The URL.
    package static func withPresentOptions(_ url: String) -> String {
        guard ServerURL<Self>.isRecognized(url), let mark = url.unicodeScalars.firstIndex(of: "?") else { return url }
        let start = url.unicodeScalars.index(after: mark)
        let options = url.unicodeScalars[start...].split(separator: "&", omittingEmptySubsequences: false)
        return url[..<start] + options.map { present(String($0)) }.joined(separator: "&")
    }

    private static func present(_ option: String) -> String {
        switch option {
        case "names=paths": "path-mapping=nested"
        case _ where option.utf8.starts(with: "names=".utf8): "path-mapping" + option.dropFirst("names".count)
        case _ where option.utf8.starts(with: "naming=".utf8): "recipe" + option.dropFirst("naming".count)
        default: option
        }
    }
}
