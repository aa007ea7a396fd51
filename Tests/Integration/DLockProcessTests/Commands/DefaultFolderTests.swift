import Foundation
import Testing

@testable import ServerSupport

/// Checks which folder `dlock` uses for `local`, and without a named store: `~/.local/state/dlock`, or `/tmp/dlock-UID`
/// without a usable home.
///
/// A hardened systemd service may see another home or `/tmp` than the user's shell. The two would then lock in
/// different folders without excluding each other, so `dlock` must fail.
///
/// Each script runs in a mount namespace of its own, and calls `dlock` as the made-up user 41001. Exit code 77 means
/// access denied; `dlock doctor` exits with 1 for a warning, and with 2 for an unfit store.
@Suite(
    .timeLimit(.minutes(10)),
    .enabled(if: Namespaces.ofMountsAreAllowed, "needs the right to mount, which root has"),
    .disabled(
        if: FileManager.default.fileExists(atPath: "/etc/dlock/store"),
        "needs a machine without /etc/dlock/store"
    )
)
struct DefaultFolderTests {
    /// An empty `/tmp` with a user's home in it. `dlock` is copied, since the package may lie in the real `/tmp`.
    private static let preparation = """
        set -e
        exec 3<"$(command -v dlock)"
        mount -t tmpfs -o mode=1777 none /tmp
        cat <&3 >/tmp/dlock
        chmod 755 /tmp/dlock
        install -d -m 755 /tmp/homes
        install -d -o 41001 /tmp/homes/app
        echo app:x:41001:41001::/tmp/homes/app:/bin/sh >/tmp/passwd
        chmod 644 /tmp/passwd
        echo app:x:41001: >/tmp/group
        chmod 644 /tmp/group
        mount --bind /tmp/passwd /etc/passwd
        mount --bind /tmp/group /etc/group
        cd /
        unset DLOCK_STORE INVOCATION_ID
        dlock() { setpriv --reuid 41001 --regid 41001 --clear-groups /tmp/dlock "$@"; }
        """
    private static let job = "dlock run --quiet backup -- printenv DLOCK_HELD_STORE"
    /// `dlock` recognizes a systemd service by this variable.
    private static let service = "export INVOCATION_ID=1"

    private static let emptyHomes = "mount -t tmpfs -o ro,mode=755 none /tmp/homes"
    private static let foreignHome = "chown 0 /tmp/homes/app; chmod 700 /tmp/homes/app"

    private func run(_ lines: String...) async throws -> Finished {
        let script = ([Self.preparation] + lines).joined(separator: "\n")
        return try await CommandLineTool().shell(
            "exec unshare --mount --pid --fork --mount-proc sh -c \"$SCRIPT\"",
            environment: ["SCRIPT": script]
        )
    }

    /// Hides the home behind a mount with mode 000, as `ProtectHome=yes` and `InaccessiblePaths=` do.
    @Test(arguments: ["/tmp/homes", "/tmp/homes/app"])
    func `A hidden home is an error, and no reason to take another folder`(_ covered: String) async throws {
        let hide = "mount -t tmpfs -o ro,mode=000 none \(covered)"
        let says = "cannot enter its home /tmp/homes/app"
        for line in [Self.job, "dlock status backup"] {
            let refused = try await run(hide, line)
            #expect(refused.exitCode == 77 && refused.output == "" && refused.errors.contains(says), "\(refused)")
        }
        let doctor = try await run(hide, "dlock doctor --json")
        #expect(doctor.exitCode == 2 && doctor.output.contains(says), "\(doctor)")
    }

    @Test func `Without a home and without /tmp, the error and the doctor say to name a store`() async throws {
        let bareRoot = """
            install -d -m 755 /tmp/root; cp /tmp/dlock /tmp/root
            for folder in bin lib lib64 usr opt proc; do
                if [ -e /$folder ]; then mkdir /tmp/root/$folder; mount --rbind /$folder /tmp/root/$folder; fi
            done
            dlock() { chroot --userspec 41001:41001 /tmp/root /dlock "$@"; }
            """
        let refused = try await run(bareRoot, Self.job)
        #expect(refused.exitCode != 0 && refused.output == "", "\(refused)")
        #expect(refused.errors.contains("there is no /tmp for the default directory; name a store"), "\(refused)")
        let doctor = try await run(bareRoot, "dlock doctor --json")
        #expect(doctor.exitCode == 2 && doctor.output.contains("Name a store"), "\(doctor)")
        #expect(doctor.output.contains("but not its parent"), "\(doctor)")
    }

    /// The script's shell has the pid 1, and so stands for the service manager.
    private static let ownTmp = """
        install -d -m 1777 /tmp/private; cp /tmp/dlock /tmp/private
        dlock() {
            unshare --mount sh -c 'mount --bind /tmp/private /tmp && exec "$@"' - \\
                setpriv --reuid 41001 --regid 41001 --clear-groups /tmp/dlock "$@"
        }
        """

    @Test(arguments: [(emptyHomes, "ProtectHome="), (ownTmp, "PrivateTmp=")])
    func `A service that would get another folder is refused`(_ change: String, _ setting: String) async throws {
        for line in [Self.job, "dlock status backup", "dlock lead --store local backup true"] {
            let refused = try await run(change, Self.service, line)
            #expect(refused.exitCode == 77 && refused.output == "" && refused.errors.contains(setting), "\(refused)")
        }
        let doctor = try await run(change, Self.service, "dlock doctor --json")
        #expect(doctor.exitCode == 2 && doctor.output.contains(setting), "\(doctor)")
    }

    private static let asRoot = "mount -t tmpfs -o mode=755 none /run; mount -t tmpfs -o mode=755 none /var/lib"
    private static let jobs = """
        jobs() {
            /tmp/dlock run --store local --quiet --slot june invoices -- echo invoices
            /tmp/dlock run --store local --quiet --sequence "$1" deploy -- echo "$1" || echo "$1: $?"
        }
        """

    @Test func `Without a named store, locks are those of local, also inside another dlock`() async throws {
        let inner = "/tmp/dlock run --permits 2 y -- /tmp/dlock status --inside x"
        let finished = try await run("dlock run --store local x -- \(inner)")
        #expect(finished.exitCode == 0 && finished.errors == "", "\(finished)")
    }

    @Test func `Root's jobs and sequences survive a reboot`() async throws {
        let reboot = "mount -t tmpfs -o mode=755 none /run"
        let finished = try await run(Self.asRoot, Self.jobs, "jobs 412", reboot, "jobs 411; jobs 413")
        #expect(finished.output == "invoices\n412\n411: 75\n413\n" && finished.exitCode == 0, "\(finished)")
    }

    @Test func `The status and the history show root's notes right after a reboot`() async throws {
        let job = "/tmp/dlock run --store local --quiet --record --slot june invoices -- true"
        let queries = "/tmp/dlock status invoices; /tmp/dlock history --json invoices"
        let finished = try await run(Self.asRoot, job, "rm -r /run/dlock", queries)
        #expect(finished.output.contains("june") && finished.output.contains("\"token\""), "\(finished)")
    }

    @Test(arguments: ["--slot june", "--slot june --at-least-once", "--sequence 412"])
    func `Where a reboot would forget a job, it is refused before it runs`(_ options: String) async throws {
        let readOnly = "\(Self.asRoot); mount -o remount,ro /var/lib; dlock() { /tmp/dlock \"$@\"; }"
        for change in [readOnly, Self.foreignHome] {
            let job = "dlock run --store local \(options) x -- echo job"
            let finished = try await run(change, "dlock run x -- echo plain", job)
            #expect(finished.output == "plain\n" && finished.exitCode != 0, "\(finished)")
            #expect(finished.errors.contains("name a store that lasts"), "\(finished)")
            let doctor = try await run(change, "dlock doctor --json")
            #expect(doctor.exitCode == 1 && doctor.output.contains("refuses jobs"), "\(doctor)")
        }
    }

    @Test(arguments: [
        ("true", 0), ("echo app:x:41001:other >/tmp/group", 77), ("echo staff:x:41001: >/tmp/group", 77),
        ("echo other:x:41002:41001::/:/bin/sh >>/tmp/passwd", 77), ("chgrp 41005 /tmp/homes/app/.local", 77),
        ("python3 -c \"\(grantToOtherUser)\"", 77),
    ])
    func `A group that has only the user counts as the user`(_ change: String, _ code: Int) async throws {
        let umask002 = "install -d -o 41001 -g 41001 -m 775 /tmp/homes/app/.local"
        let finished = try await run(umask002, change, Self.job)
        #expect(finished.exitCode == code, "\(finished)")
    }

    /// What `setfacl -m user:41002:rwx` does.
    private static let grantToOtherUser = """
        import os, struct
        entries = [(1, 7, -1), (2, 7, 41002), (4, 5, -1), (16, 7, -1), (32, 5, -1)]
        acl = struct.pack('<I', 2) + b''.join(struct.pack('<HHi', *entry) for entry in entries)
        os.setxattr('/tmp/homes/app/.local', 'system.posix_acl_access', acl)
        """

    @Test(arguments: [
        ("mount -t tmpfs -o mode=777 none /tmp/volume", true, 0),
        ("mount --bind /tmp/node/volumes/kubernetes.io~empty-dir/locks /tmp/volume", true, 0),
        ("mount --bind /tmp/node/hostpath /tmp/volume", true, 77),
        ("mount -t tmpfs -o mode=777 none /tmp/volume", false, 77),
    ])
    func `A pod's own volume can hold a store`(_ mount: String, isInPod: Bool, _ code: Int) async throws {
        let folders = "install -d -m 777 /tmp/volume /tmp/node/hostpath /tmp/node/volumes/kubernetes.io~empty-dir/locks"
        let pod = isInPod ? "export KUBERNETES_SERVICE_HOST=127.0.0.1" : "unset KUBERNETES_SERVICE_HOST"
        let finished = try await run(folders, mount, pod, "dlock run --store /tmp/volume/locks x -- true")
        #expect(finished.exitCode == code, "\(finished)")
    }

    @Test(arguments: [
        (foreignHome, "/tmp/dlock-41001"),
        ("chmod 700 /tmp/homes", "/tmp/dlock-41001"),
        ("rmdir /tmp/homes/app; chown 41005 /tmp/homes; chmod 750 /tmp/homes", "/tmp/dlock-41001"),
        (service, "/tmp/homes/app/.local/state/dlock"),
        ("\(foreignHome); \(service)", "/tmp/dlock-41001"),
        ("\(emptyHomes); \(service) DLOCK_STORE=/tmp/named", "/tmp/named"),
    ])
    func `A shell, and a service that shares its folder or names one, are not refused`(
        _ change: String,
        _ folder: String
    )
        async throws
    {
        let finished = try await run(change, Self.job)
        #expect(finished.output == "file://\(folder)\n" && finished.errors == "", "\(finished)")
    }
}
