import SystemCLibrary

/// The kind of file system that a directory is on, as far as it matters for locks.
package enum FileSystemKind: Hashable, Sendable {
    /// All processes that see the directory run on this machine's kernel.
    case local
    /// Other machines may see it, too, but kernel locks and named pipes do not reach them.
    case shared(type: String)
    /// A program provides it, and it is not known whether other machines see the same files.
    case unknown(type: String)

    /// Classifies a file system by its type, as `mount` prints it.
    package init(type: String) {
        if Self.sharedTypes.contains(type) {
            self = .shared(type: type)
        } else if type == "fuse" || type.hasPrefix("fuse.") {
            let program = String(type.dropFirst(5))
            if Self.localPrograms.contains(program) {
                self = .local
            } else {
                self = Self.sharedPrograms.contains(program) ? .shared(type: type) : .unknown(type: type)
            }
        } else {
            self = .local
        }
    }

    /// The reason why locks cannot be kept there, with a remedy; `nil` if they can.
    var reason: String? {
        switch self {
        case .local: nil
        case .shared(let type):
            """
            directories on \(type): its locks do not reach the other machines that see them; choose a \
            directory on a local file system, or use a server as the store
            """
        case .unknown(let type):
            """
            directories on \(type): a program provides these files, and other machines may see them, too, \
            so locks there cannot be trusted; choose a directory on a local file system, or use a server as the store
            """
        }
    }

    private static let sharedTypes: [String] = [
        "nfs", "nfs4", "cifs", "smb", "smb2", "smb3", "smbfs", "ncpfs", "afs", "coda", "9p", "virtiofs", "ceph",
        "lustre",
        "gfs", "gfs2", "ocfs2", "gpfs", "orangefs", "pvfs2", "beegfs", "glusterfs", "vboxsf", "vmhgfs", "webdav",
        "afpfs", "acfs", "cvfs", "fhgfs", "ibrix", "panfs", "prl_fs", "snfs", "vxfs", "wekafs",
    ]

    /// The types of FUSE programs with files of this machine: layers over other local directories, and disks.
    private static let localPrograms: [String] = [
        "fuse-overlayfs", "overlayfs", "unionfs", "unionfs-fuse", "mergerfs", "bindfs", "gocryptfs", "encfs", "cryfs",
        "securefs", "fuse2fs", "fuse-ext2", "ext4fuse", "ntfs-3g", "lxcfs",
    ]

    /// The types of FUSE programs with files of other machines.
    private static let sharedPrograms: [String] = [
        "sshfs", "s3fs", "s3ql", "goofys", "mountpoint-s3", "gcsfuse", "blobfuse", "blobfuse2", "rclone", "davfs",
        "davfs2",
        "curlftpfs", "smbnetfs", "afpfs", "glusterfs", "ceph", "ceph-fuse", "cephfs", "mfs", "moosefs", "lizardfs",
        "saunafs", "seaweedfs", "juicefs", "beegfs", "lustre", "orangefs", "hadoop", "fuse_dfs", "gvfsd-fuse", "portal",
        "vmhgfs-fuse", "prl_fs", "osxfs", "grpcfuse", "fakeowner",
    ]

    /// Asks the system about an open file; an unknown type counts as local.
    static func probe(_ file: Descriptor) -> FileSystemKind {
        #if canImport(Darwin)
            file.withNumber { number in
                var info = statfs()
                guard fstatfs(number, &info) == 0, info.f_flags & UInt32(MNT_LOCAL) == 0 else { return .local }
                return .shared(type: "a network file system")
            }
        #else
            // Not `fstatfs`, which the C library's module does not export to Swift.
            let description = file.withNumber { Descriptor.text(of: "/proc/self/fdinfo/\($0)") }
            return MountTable.type(fileInfo: description, mounts: MountTable.own).map(Self.init)
                ?? .local
        #endif
    }

    /// Asks about a directory that the process may not read, or about the nearest parent that it can reach.
    static func probe(nearest path: String) -> FileSystemKind {
        #if os(Linux) || os(Android)
            let flags: Int32 = 0o10_000_000  // O_PATH, a macro that is not imported
        #else
            let flags = O_RDONLY
        #endif
        var parts = path.pathParts[...]
        while !parts.isEmpty {
            if let file = try? Descriptor.open("/" + parts.joined(separator: "/"), flags) { return probe(file) }
            parts = parts.dropLast()
        }
        return .local
    }
}
