import Foundation
import TestSupport
import Testing

@testable import ServerSupport

/// Checks the files that `scripts/package` packs: their paths, and that the systemd unit works. That the package itself
/// can be installed, upgraded and removed is tested with `--soak`.
@Suite(.timeLimit(.minutes(10))) struct InstalledFilesTests {
    /// The start of each script: installs all files below a temporary `$folder`.
    private static let preparation = """
        set -e
        folder=$(mktemp -d) && trap 'rm -r "$folder"' EXIT
        '\(PackageRoot.path)/scripts/lib/install-files.sh' "$(command -v dlock)" "$folder" /usr

        """

    @Test func `The package installs each file at its standard path`() async throws {
        let finished = try await CommandLineTool().shell(Self.preparation + "cd $folder; find * -type f | sort")
        #expect(finished.errors == "")
        #expect(
            finished.output == """
                etc/dlock/store.example
                usr/bin/dlock
                usr/lib/systemd/system/dlock@.service
                usr/share/bash-completion/completions/dlock
                usr/share/doc/dlock/changelog.gz
                usr/share/doc/dlock/copyright
                usr/share/fish/vendor_completions.d/dlock.fish
                usr/share/man/man1/dlock.1.gz
                usr/share/zsh/vendor-completions/_dlock

                """
        )
    }

    @Test func `The systemd unit is valid, and runs a job under its lock`() async throws {
        // `systemd-analyze` can check a unit only if its program exists, so the copy points into `$folder`. Warnings
        // about the system's own units do not count. The last line runs `ExecStart` without systemd, for the instance
        // "report".
        let script = """
            unit="$folder/dlock@report.service"
            sed "s,/usr/bin/dlock,$folder/usr/bin/dlock," "$folder/usr/lib/systemd/system/dlock@.service" >"$unit"
            ! command -v systemd-analyze >/dev/null || systemd-analyze --man=no verify "$unit" 2>&1 |
                sed -E '\\,^(/usr)?/lib/systemd/,d' >&2
            OPTIONS='--label daily --once-each day' COMMAND='printenv DLOCK_NAME'
            $(eval "echo $(sed -n 's/%i/report/; s/^ExecStart=//p' "$unit")")
            """
        let finished = try await CommandLineTool().shell(Self.preparation + script)
        #expect(finished.errors == "")
        #expect(finished.output == "report\n")
        #expect(finished.exitCode == 0)
    }
}
