import DistributedLocks
import SystemCLibrary

// The background process of `dlock hold` changes to `/`, so that it keeps no file system from being unmounted. This
// file decides whether the store's settings forbid that.

extension StoreChoice {
    /// The variables that can name a file of a store. Some hold lists of paths, separated by colons.
    private static let pathVariables = [
        "KUBECONFIG", "PGPASSFILE", "PGSSLCERT", "PGSSLKEY", "PGSSLROOTCERT", "SSL_CERT_DIR", "SSL_CERT_FILE",
    ]

    /// Whether an option or a variable names a file by a relative path. The store reads such files again when it
    /// reconnects, so its process has to stay in the current folder.
    ///
    /// - Parameters:
    ///   - environment: Returns the value of an environment variable.
    ///   - exists: Whether there is a file at a path.
    /// - Returns: Whether the process has to stay.
    func needsCurrentFolder(
        environment: (String) -> String? = EnvironmentVariable.value,
        exists: (String) -> Bool = { access($0, F_OK) == 0 }
    ) -> Bool {
        // Any value in the URL's query counts as a path if such a file exists.
        let options = text.withoutUnseenEnds.drop { $0 != "?" }.split(separator: "&")
        let values = options.compactMap { option in PercentCoding.decode(option.drop { $0 != "=" }.dropFirst()) }
        let lists = Self.pathVariables.compactMap(environment)
        let paths = values + lists.flatMap { $0.split(separator: ":").map(String.init) }
        return paths.contains { !$0.isAbsolutePath && exists($0) }
    }
}
