import Foundation
import Testing

@testable import ServerSupport

/// Checks which folder `dlock` uses without a named store: `~/.local/state/dlock`, or `/tmp/dlock-UID` without a usable
/// home. A hardened systemd service may see another home or `/tmp` than the user's shell. The two would then lock in
/// different folders without excluding each other, so `dlock` must fail or warn.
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
        mount --bind /tmp/passwd /etc/passwd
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
            "exec unshare --mount sh -c \"$SCRIPT\"",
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

    @Test(arguments: [emptyHomes, foreignHome])
    func `A service without a usable home is warned, also with --quiet`(_ change: String) async throws {
        let says = "this service has no usable home, so its locks are in /tmp/dlock-41001"
        let warned = try await run(change, Self.service, Self.job)
        #expect(warned.output == "file:///tmp/dlock-41001\n" && warned.errors.contains(says), "\(warned)")
        let doctor = try await run(change, Self.service, "dlock doctor --json")
        #expect(doctor.output.contains(says) && doctor.exitCode == 1, "\(doctor)")
    }

    @Test(arguments: [
        (foreignHome, "/tmp/dlock-41001"),
        ("chmod 700 /tmp/homes", "/tmp/dlock-41001"),
        ("rmdir /tmp/homes/app; chown 41005 /tmp/homes; chmod 750 /tmp/homes", "/tmp/dlock-41001"),
        (service, "/tmp/homes/app/.local/state/dlock"),
        ("\(emptyHomes); \(service) DLOCK_STORE=/tmp/dlock-41001", "/tmp/dlock-41001"),
    ])
    func `A shell, a service with a home, and a service that names its folder get no warning`(
        _ change: String,
        _ folder: String
    )
        async throws
    {
        let finished = try await run(change, Self.job)
        #expect(finished.output == "file://\(folder)\n" && finished.errors == "", "\(finished)")
    }
}
