import Foundation
import Testing

@testable import ServerSupport

/// Secrets as Kubernetes mounts them: root's files with mode 0644 behind two links, in memory, read-only.
@Suite struct MountedSecretTests {
    /// Mounts in a namespace of its own; no server listens at the port.
    private static let script = """
        set -e
        mkdir "$FOLDER"
        mount -t tmpfs -o mode=1777 none "$FOLDER"
        mkdir "$FOLDER/..2026"
        echo sesame >"$FOLDER/..2026/password"
        chmod 644 "$FOLDER/..2026/password"
        ln -s ..2026 "$FOLDER/..data"
        ln -s ..data/password "$FOLDER/password"
        [ "$KIND" = writable ] || mount -o remount,ro "$FOLDER"
        exec dlock list --store "redis://127.0.0.1:$PORT?timeout=200ms&password-file=$FOLDER/password"
        """

    @Test(
        .enabled(if: Namespaces.ofMountsAreAllowed, "needs the right to mount, which root has"),
        arguments: [("read-only", 69, "cannot be reached"), ("writable", 64, "can be read by every user")]
    )
    func `A secret is accepted as an orchestrator mounts it`(
        _ kind: String,
        _ exitCode: Int32,
        _ says: String
    ) async throws {
        let tool = CommandLineTool()
        let finished = try await tool.shell(
            "exec unshare --mount sh -c \"$SCRIPT\"",
            environment: [
                "SCRIPT": Self.script, "FOLDER": tool.store, "KIND": kind, "PORT": "\(try Descriptors.freePort())",
            ]
        )
        #expect(finished.exitCode == exitCode, "\(finished.errors)")
        #expect(finished.errors.contains(says) && !finished.errors.contains("sesame"), "\(finished.errors)")
    }
}
