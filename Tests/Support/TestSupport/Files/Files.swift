import Foundation
import SystemCLibrary

/// Reads and writes files by their paths, where a test needs no error.
package enum Files {
    /// The sorted names in a directory; none if there is no such directory.
    package static func entries(_ path: String) -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []).sorted()
    }

    static func remove(_ path: String) {
        var info = stat()
        guard lstat(path, &info) == 0 else { return }
        if info.st_mode & S_IFMT == S_IFDIR {
            for name in entries(path) { remove(path + "/" + name) }
            rmdir(path)
        } else {
            unlink(path)
        }
    }

    /// All bytes of a file; empty if there is none.
    package static func contents(_ path: String) -> [UInt8] {
        Array(FileManager.default.contents(atPath: path) ?? Data())
    }

    /// Replaces a file's contents, in place.
    static func write(_ bytes: [UInt8], to path: String) {
        let file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard file >= 0 else { return }
        defer { close(file) }
        ftruncate(file, off_t(bytes.count))
        // Pages of zeros are left out, which is much faster for lock files.
        let zeros = [UInt8](repeating: 0, count: 4_096)
        bytes.withUnsafeBytes { all in
            for start in stride(from: 0, to: all.count, by: zeros.count) {
                let page = UnsafeRawBufferPointer(rebasing: all[start..<min(start + zeros.count, all.count)])
                guard let address = page.baseAddress, memcmp(address, zeros, page.count) != 0 else { continue }
                pwrite(file, address, page.count, off_t(start))
            }
        }
    }
}
