import TestSupport
import Testing

@testable import ServerSupport

/// The commands of `dlock` must work with Redis Sentinel and Cluster, and name the server that has a lock.
@Suite struct TopologyCommandTests {
    /// Takes the path of `dlock`, the store's URL, and the address of the lock's primary. Prints "finished" only if
    /// every command succeeds. Exit code 75 means a busy lock.
    private static let script = """
        set -ex
        dlock=$1; export DLOCK_STORE=$2
        lease=$("$dlock" acquire --ttl 5m job)
        "$dlock" status --json job | grep -F "$3"
        "$dlock" list | grep -F "job (on $3): locked"
        "$dlock" watch --json --changes 1 | grep -F acquired
        "$dlock" doctor --json | grep -F "$3"
        "$dlock" renew "$lease"
        "$dlock" run --no-wait job -- true || [ $? = 75 ]
        "$dlock" release --force job
        if "$dlock" check "$lease"; then exit 1; fi
        "$dlock" run --also a --also b --once-per 1d job -- "$dlock" status --inside b
        "$dlock" lead job -- true
        "$dlock" bench --scenario handoff --clients 2 --duration 100ms
        echo finished
        """

    @Test(arguments: TopologyKind.allCases)
    func `dlock commands work with sentinels and a cluster, and name the server that has a lock`(_ kind: TopologyKind)
        async throws
    {
        try await kind.with { servers in
            let primary = try await servers.primary(of: "job").address
            let shell = try PeerProcess([
                "sh", "-c", Self.script, "sh", PackageRoot.program("dlock"), servers.url, primary,
            ])
            try await shell.line("finished")
            #expect(shell.output.contains("\"server\""))
        }
    }
}
