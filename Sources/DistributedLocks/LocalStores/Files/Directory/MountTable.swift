/// The mounted file systems, as Linux lists them.
package enum MountTable {
    /// What is mounted somewhere: a file system, or one directory of it.
    struct Source: Hashable {
        let device: String
        let directory: String
    }

    /// The mounts that this process sees; empty if they are not known.
    static var own: String { Descriptor.text(of: "/proc/self/mountinfo") }

    /// The uppermost mount on a path; `nil` if the path is no mount point.
    static func source(at path: String, mounts: String) -> Source? {
        let escaped = path.replacing(" ", with: "\\040")
        let lines = mounts.split(separator: "\n").map { $0.split(separator: " ") }
        guard let fields = lines.last(where: { $0.count > 4 && $0[4] == escaped }) else { return nil }
        return Source(device: String(fields[2]), directory: String(fields[3]))
    }

    /// The type of the mount that a file lies on.
    ///
    /// - Parameters:
    ///   - fileInfo: The contents of `/proc/self/fdinfo/<number>`, with a line `mnt_id: <mount>`.
    ///   - mounts: The contents of `/proc/self/mountinfo`: lines that begin with the mount and have the type after ` -
    ///     `.
    /// - Returns: For example `ext4`; `nil` if it is not known.
    package static func type(fileInfo: String, mounts: String) -> String? {
        // By bytes: `dlock` reads this at every start, and there can be thousands of mounts.
        let (newline, space) = (UInt8(ascii: "\n"), UInt8(ascii: " "))
        guard let line = fileInfo.utf8.split(separator: newline).first(where: { $0.starts(with: "mnt_id:".utf8) }),
            let mount = line.split(whereSeparator: { $0 == space || $0 == UInt8(ascii: "\t") }).last
        else { return nil }
        for line in mounts.utf8.split(separator: newline) where line.starts(with: mount) {
            let fields = line.split(separator: space)
            guard fields.first?.count == mount.count,
                let dash = fields.firstIndex(where: { $0.elementsEqual("-".utf8) }),
                dash + 1 < fields.count
            else { continue }
            return String(fields[dash + 1])
        }
        return nil
    }
}
