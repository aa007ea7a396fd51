import Glibc
import TestSupport

/// A file system in memory of a few megabytes, which a test can fill. Only root can have one.
package final class SmallDisk: Sendable {
    private let folder: TemporaryFolder

    /// Mounts it; `nil` if this process may not mount anything.
    ///
    /// - Parameter megabytes: How large it is.
    /// - Throws: If there is no folder to mount it on.
    package init?(megabytes: Int) throws {
        folder = TemporaryFolder()
        guard mount("small", folder.path, "tmpfs", 0, "size=\(megabytes)m,mode=700") == 0 else { return nil }
    }

    deinit {
        umount2(folder.path, Int32(MNT_DETACH))
    }

    /// The path of something on it.
    package func file(_ name: String) -> String { folder.file(name) }

    /// Leaves no room on it.
    package func fill() throws {
        let file = try Descriptors.appending(to: folder.file("filler"))
        defer { close(file) }
        let page = [UInt8](repeating: 0, count: 4_096)
        while write(file, page, page.count) > 0 {}
    }

    /// Ends ``fill()``.
    package func makeRoom() { unlink(folder.file("filler")) }
}
