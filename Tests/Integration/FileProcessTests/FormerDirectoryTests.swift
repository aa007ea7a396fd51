import DistributedLocks
import ServerSupport
import SystemCLibrary
import Testing

@testable import TestSupport

/// Earlier versions kept file locks in `/tmp/dlock-UID` by default. Locks in different directories do not exclude each
/// other, so `dlock` warns while a living process uses that former directory. Only a directory that the user owns, and
/// that others cannot write to, is trusted.
@Suite struct FormerDirectoryTests {
    /// A temporary store directory, which plays the former one.
    private let room: StoreRoom

    init() throws {
        room = try StoreRoom()
    }

    private func found(_ path: String? = nil) -> String? {
        FileStore.formerDirectoryInUse(besides: "/now", at: path ?? room.path)
    }

    @Test func `The former directory is found for as long as a living process has locks in it`() async throws {
        #expect(found() == nil, "there is none")
        let store = try room.store()
        _ = try await store.take(try claim("x"))
        #expect(found() == room.path)
        #expect(FileStore.formerDirectoryInUse(besides: room.path, at: room.path) == nil, "it is used now, too")
        await store.close()
        #expect(found() == nil)
        // A directory that the killed processes of an earlier version have left. `revive` makes them look alive.
        let left = try StoredFolder(of: "90e4bb1")
        #expect(found(left.room.path) == nil, "its processes are dead")
        let sessions = left.revive()
        #expect(found(left.room.path) == left.room.path)
        sessions.end()
    }

    @Test func `A former directory that others could have made is not followed`() async throws {
        let store = try room.store()
        _ = try await store.take(try claim("x"))
        #expect(symlink(room.path, room.directory.path + "/link") == 0)
        #expect(found(room.directory.path + "/link") == nil)
        #expect(chmod(room.path, 0o777) == 0)
        #expect(found() == nil)
        #expect(chmod(room.path, 0o700) == 0)
        #expect(found() == room.path)
        if geteuid() == 0 {
            #expect(chown(room.path, 12_345, 12_345) == 0)
            #expect(found() == nil)
            #expect(chown(room.path, 0, 0) == 0)
        }
        await store.close()
    }

    /// Mounts a private `/tmp`, and copies `dlock` into it. The original may lie in the real `/tmp`, which the mount
    /// hides, or in a folder that other users cannot read.
    private static let preparation = """
        exec 3<"$1"
        mount -t tmpfs -o mode=1777 tmpfs /tmp
        cat <&3 >/tmp/dlock
        exec 3<&-
        chmod 755 /tmp/dlock
        as_user() { setpriv --reuid 12345 --regid 12345 --clear-groups env -u DLOCK_STORE "$@"; }
        as_user /tmp/dlock --help >/dev/null

        """

    /// Runs `dlock` as a user with a home. It must be silent at first, and warn while another `dlock` holds a lock in
    /// the former directory.
    private static let script = """
        mkdir /tmp/home
        chown 12345 /tmp/home
        echo 'someone:x:12345:12345::/tmp/home:/bin/sh' > /tmp/passwd
        mount --bind /tmp/passwd /etc/passwd
        as_user /tmp/dlock run x -- true 2>&1 | tee /tmp/alone
        test -d /tmp/home/.local/state/dlock
        test ! -s /tmp/alone
        for command in 'list' 'run x -- true'; do
            as_user /tmp/dlock run --store /tmp/dlock-12345 x -- env -u DLOCK_STORE /tmp/dlock $command 2>&1 | tee /tmp/besides
            grep 'warning: programs with an earlier version of dlock have locks in /tmp/dlock-12345' /tmp/besides
        done
        """

    private static func run(_ script: String) async throws {
        let namespace = ["unshare", "--mount", "--propagation", "private"]
        let words = namespace + ["sh", "-ec", preparation + script, "sh", PackageRoot.program("dlock")]
        try await blocking { try ChildProgram.run(words) }
    }

    @Test func `The command warns of programs that have locks in the former directory`() async throws {
        guard geteuid() == 0, (try? await Self.run("")) != nil else {
            try skipTest("needs root, the right to make a namespace, and a Swift that every user can read")
        }
        try await Self.run(Self.script)
    }
}
