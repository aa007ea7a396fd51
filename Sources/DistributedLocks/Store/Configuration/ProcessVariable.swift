import SystemCLibrary

/// An environment variable of this process; `nil` if it is not set, or not UTF-8.
package func processVariable(_ name: String) -> String? {
    getenv(name).flatMap { String(validatingCString: $0) }
}
