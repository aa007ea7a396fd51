import SystemCLibrary

/// The entries of a directory in sequence, for one thread at a time.
final class DirectoryEntries {
    #if canImport(Darwin)
        private let stream: UnsafeMutablePointer<DIR>
    #else
        private let stream: OpaquePointer
    #endif

    init(of directory: Descriptor) throws(PlatformErrno) {
        let copy = try directory.withNumber { number throws(PlatformErrno) in
            try PlatformErrno.check { openat(number, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
        }
        guard let stream = fdopendir(copy) else {
            let error = PlatformErrno.current
            _ = close(copy)
            throw error
        }
        self.stream = stream
    }

    deinit {
        closedir(stream)
    }

    /// The next name except `.` and `..`; `nil` at the end.
    func next() -> String? {
        while let entry = readdir(stream) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) { pointer in
                pointer.withMemoryRebound(to: CChar.self, capacity: MemoryLayout.size(ofValue: pointer.pointee)) {
                    String(cString: $0)
                }
            }
            if name != ".", name != ".." { return name }
        }
        return nil
    }
}

/// The names in a folder; none if it cannot be read.
package func entryNames(inFolder path: String) -> [String] {
    (try? Descriptor.open(path, O_RDONLY | O_DIRECTORY).entries()) ?? []
}
