import ServerSupport
import SystemCLibrary
import Testing

@testable import DistributedLocks
@testable import TestSupport

@Suite struct LockDirectoryTests {
    private let temporary = TemporaryFolder()

    private static var isRoot: Bool { geteuid() == 0 }

    /// The error of a first use of `name`, below the temporary directory.
    private func failure(_ name: String, _ change: (inout FileStoreConfiguration) -> Void = { _ in }) async throws
        -> LockError?
    {
        var configuration = FileStoreConfiguration(directory: "\(temporary.path)/\(name)")
        change(&configuration)
        let store = try FileStore(configuration)
        do {
            _ = try await store.take(try claim("x"))
            await store.close()
            return nil
        } catch let error as LockError {
            return error
        }
    }

    /// Why the first use of `name` is denied.
    private func denial(_ name: String) async throws -> String {
        let error = try await failure(name)
        return if case .denied(_, let reason) = error { reason } else { "" }
    }

    /// Why a directory on a file system of this type is not supported.
    private func refusal(ofFileSystem type: String) async throws -> String {
        let error = try await failure("net") { $0.fileSystemProbe = { _ in FileSystemKind(type: type) } }
        return if case .unsupported(_, let feature) = error { feature } else { "" }
    }

    private func mode(_ name: String) -> mode_t {
        var info = stat()
        return lstat("\(temporary.path)/\(name)", &info) == 0 ? info.st_mode & 0o777 : 0
    }

    @Test func `The directory is created for its owner only`() async throws {
        #expect(try await failure("new///") == nil)
        #expect(mode("new") == 0o700 && mode("new/locks") == 0o700 && mode("new/sessions") == 0o700)
        #expect(mode("new/tokens") == 0o600)
        #expect(temporary.entries("new/sessions").isEmpty)
    }

    @Test(arguments: ["000", "277"])
    func `The directory's mode does not depend on the umask`(_ mask: String) async throws {
        let probe = "\(ProbeProcess.executable) \(temporary.path)/new stress x 3 > /dev/null"
        #expect(try await PeerProcess(["/bin/sh", "-c", "umask \(mask); exec \(probe)"]).status() == 0)
        #expect(mode("new") == 0o700 && mode("new/locks") == 0o700 && mode("new/sessions") == 0o700)
        #expect(mode("new/tokens") == 0o600)
    }

    @Test func `The directory is not created together with its parents`() async throws {
        #expect(try await failure("no/such")?.failure.contains("parent directory does not exist") == true)
    }

    @Test func `The directory must not be a symbolic link, nor contain one`() async throws {
        mkdir(temporary.path + "/real", 0o700)
        symlink("real", temporary.path + "/link")
        #expect(try await denial("link").contains("symbolic link"))
        symlink("/tmp", temporary.path + "/real/locks")
        #expect(try await denial("real").contains("real/locks is a symbolic link"))
    }

    @Test func `A file in place of the directory is refused`() async throws {
        Files.write([], to: temporary.path + "/file")
        #expect(try await denial("file").contains("not a directory"))
    }

    @Test(arguments: [mode_t(0o702), 0o777, 0o1777] + (OwnGroup.id == nil ? [0o720] : []))
    func `The directory must not be writable for others`(_ mode: mode_t) async throws {
        mkdir(temporary.path + "/open", 0o700)
        chmod(temporary.path + "/open", mode)
        let reason = try await denial("open")
        #expect(reason.contains("writable by other users") && reason.contains("chmod go-w"))
    }

    @Test(.enabled(if: isRoot, "needs root, to make another user's directory"))
    func `The directory must belong to the user`() async throws {
        mkdir(temporary.path + "/foreign", 0o700)
        chown(temporary.path + "/foreign", 12_345, 12_345)
        #expect(try await denial("foreign").contains("belongs to user 12345"))
    }

    @Test(arguments: ["nfs4", "cifs", "fuse.sshfs", "fuse.s3fs", "9p", "ceph", "acfs", "panfs", "vxfs"])
    func `The directory must not be on a network file system`(_ type: String) async throws {
        let feature = try await refusal(ofFileSystem: type)
        #expect(feature.contains(type) && feature.contains("local file system"))
    }

    @Test(arguments: ["ext4", "tmpfs", "xfs", "btrfs", "overlay", "apfs", "fuse.fuse-overlayfs", "fuseblk"])
    func `Local file systems are accepted`(_ type: String) {
        #expect(FileSystemKind(type: type) == .local)
    }

    @Test(arguments: ["fuse", "fuse.mystery"])
    func `The file system of an unknown program is refused as such`(_ type: String) async throws {
        let feature = try await refusal(ofFileSystem: type)
        #expect(
            feature.contains("other machines may see them") && feature.contains("choose a directory")
                && !feature.contains("do not reach")
        )
    }

    @Test(arguments: [mode_t(0o777)] + (OwnGroup.id == nil ? [0o775] : []))
    func `The directory must not lie where other users could move it away`(_ mode: mode_t) async throws {
        mkdir(temporary.path + "/open", 0o700)
        mkdir(temporary.path + "/open/inner", 0o700)
        chmod(temporary.path + "/open", mode)
        let reason = try await denial("open/inner/d")
        #expect(reason.contains("write to \(temporary.path)/open,") && reason.contains("chmod go-w"))
        chmod(temporary.path + "/open", mode | 0o1000)
        #expect(try await failure("open/inner/d") == nil, "with the sticky bit no other user can move it")
    }

    @Test(.enabled(if: isRoot, "needs root"))
    func `The directory must not lie in another user's directory, nor behind another user's link`() async throws {
        mkdir(temporary.path + "/foreign", 0o755)
        mkdir(temporary.path + "/foreign/inner", 0o700)
        chown(temporary.path + "/foreign", 12_345, 12_345)
        #expect(try await denial("foreign/inner/d").contains("\(temporary.path)/foreign belongs to user 12345"))
        mkdir(temporary.path + "/real", 0o700)
        symlink("real", temporary.path + "/link")
        #expect(try await failure("link/d") == nil, "root's own link")
        lchown(temporary.path + "/link", 12_345, 12_345)
        #expect(try await denial("link/d").contains("/link belongs to user 12345"))
        symlink("foreign/inner", temporary.path + "/around")
        #expect(try await denial("around/d").contains("/foreign belongs to user 12345"))
    }

    @Test func `status and list of a missing directory show no locks, and do not make it`() async throws {
        let store = try FileStore(directory: temporary.path + "/none")
        #expect(try await store.status(of: LockName("x")).isIdle)
        #expect(try await store.list().isEmpty)
        #expect(try await store.forceRelease(LockName("x"), from: .any).isEmpty)
        await store.close()
        #expect(temporary.entries().isEmpty)
    }

    @Test func `The type of a mount is found`() {
        let mounts = """
            24 1 0:6 / / rw,relatime - ext4 /dev/vda rw
            25 24 0:7 / /my\\040dir rw,relatime shared:7 master:2 - nfs4 server:/x rw,vers=4.2
            """
        #expect(MountTable.type(fileInfo: "pos:\t0\nmnt_id:\t25\nino:\t3\n", mounts: mounts) == "nfs4")
        #expect(MountTable.type(fileInfo: "mnt_id:\t24\n", mounts: mounts) == "ext4")
        #expect(MountTable.type(fileInfo: "mnt_id:\t2\n", mounts: mounts) == nil)
        #expect(MountTable.type(fileInfo: "", mounts: mounts) == nil)
    }

    @Test(arguments: ["", "/", "///", "a\u{0}b"])
    func `Impossible paths are refused at once`(_ path: String) {
        #expect(throws: LockError.self) { try FileStore(directory: path) }
    }

    @Test func `A path that is too long is refused`() async throws {
        guard case .invalid(let reason) = try await failure(String(repeating: "x", count: 300)) else {
            Issue.record("no error")
            return
        }
        #expect(reason.contains("too long"))
    }

    @Test func `Relative paths are made absolute`() throws {
        #expect(try FileStore(directory: "some/where/").label.hasPrefix("file:///"))
        #expect(try FileStore(directory: "some/where/").label.hasSuffix("/some/where"))
    }

    @Test func `The default does not depend on the environment`() {
        let directory = FileStore.defaultDirectory()
        setenv("XDG_RUNTIME_DIR", "/nowhere", 1)
        setenv("TMPDIR", "/nowhere", 1)
        defer {
            unsetenv("XDG_RUNTIME_DIR")
            unsetenv("TMPDIR")
        }
        #expect(FileStore.defaultDirectory() == directory)
        #expect(
            Self.isRoot
                ? directory == "/run/dlock" : directory.hasSuffix("dlock") || directory.hasSuffix("-\(geteuid())")
        )
    }
}
