import Foundation
import Testing

@testable import ServerSupport

/// Plays a `HoldScene` beside a real sshd, which listens on a free loopback port.
///
/// In the scene, `remote OPTION [COMMAND]` runs `ssh`. Its account has the scene's folder as its home, and the shell
/// under test as its login shell. That account exists only in the scene's mount namespace.
enum SSHScene {
    private static let server = "/usr/sbin/sshd"
    static let isInstalled = FileManager.default.isExecutableFile(atPath: server)
    static let requirement: Comment = "needs sshd (Debian's package openssh-server)"

    static func play(_ scene: String, in shell: String, sourceLocation: SourceLocation = #_sourceLocation) async throws
    {
        let variables = "SSHD=\(server) PORT=\(try Descriptors.freePort())"
        let script = [variables, startServer, scene, stopServer].joined(separator: "\n")
        try await HoldScene.play(script, in: shell, sourceLocation: sourceLocation)
    }

    private static let startServer = #"""
        # BusyBox is a shell only under a shell's name.
        mkdir bin
        ln -s "$(command -v "${SH% *}")" "bin/${SH#* }"
        { cat /etc/passwd; echo "deploy:*:0:0::$PWD:$PWD/bin/${SH#* }"; } >passwd
        mount --bind passwd /etc/passwd
        # A login resets PATH. Without .zshrc, zsh would ask how to configure it.
        echo "PATH='$PATH'" >.profile
        : >.zshrc

        # sshd records each login in these folders.
        for records in /var/log /var/lib/wtmpdb /var/lib/lastlog; do
            [ ! -d $records ] || mount -t tmpfs none $records
        done
        # sshd needs this empty folder, which its service would create.
        mount -t tmpfs -o mode=755 none /run
        mkdir -m 755 /run/sshd
        ssh-keygen -q -t ed25519 -N '' -f host-key
        ssh-keygen -q -t ed25519 -N '' -f user-key
        echo "[127.0.0.1]:$PORT $(<host-key.pub)" >known-hosts
        cat >sshd-config <<END
        ListenAddress 127.0.0.1:$PORT
        HostKey $PWD/host-key
        PidFile none
        AllowUsers deploy
        AuthenticationMethods publickey
        AuthorizedKeysFile $PWD/user-key.pub
        StrictModes no
        SetEnv "PATH=$PATH" "DLOCK_STORE=$DLOCK_STORE"
        END
        : >errors
        $SSHD -D -e -f sshd-config 2>>errors & sshd=$!
        is_settled() { grep -q 'Server listening' errors || ! lives $sshd; }
        await is_settled
        lives $sshd

        remote() {
            ssh -F none -i user-key -o IdentitiesOnly=yes -o IdentityAgent=none -o BatchMode=yes \
                -o UserKnownHostsFile=known-hosts -p $PORT "$1" deploy@127.0.0.1 "${@:2}"
        }
        """#

    /// After a failure, sshd ends with the scene's process namespace.
    private static let stopServer = "kill $sshd"
}
