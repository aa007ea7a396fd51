import Foundation
import PostgresLocks
import TestSupport
import Testing

@testable import ServerSupport

/// The command together with `psql`.
@Suite(.timeLimit(.minutes(10))) struct PostgresTests {
    private func withTool(_ body: (CommandLineTool) async throws -> Void) async throws {
        try await TestPostgres.with { server in
            var tool = CommandLineTool(store: "postgres://")
            tool.environment = [
                "PGHOST": "127.0.0.1", "PGPORT": "\(server.port)", "PGUSER": "app", "PGDATABASE": "shop",
                "PGPASSWORD": PostgresKind.password, "DLOCK_TOKEN_OFFSET": "1000",
            ]
            try await body(tool)
        }
    }

    @Test func `A variable for the command does not move the lock to another database`() async throws {
        try await withTool { tool in
            let finished = try await tool.shell(#"dlock run --store "postgres://app@$PGHOST:$PGPORT" a -- echo ran"#)
            #expect(finished.output.isEmpty && finished.exitCode == 64, "\(finished)")
            #expect(finished.errors.contains("PGDATABASE would choose the database"), "\(finished)")
        }
    }

    @Test func `A command gets the PG variables and the token for the guard`() async throws {
        try await withTool { tool in
            let script = #"""
                export check='echo "SELECT dlock.guard(:'"'n'"', :t)" | psql -XAt -v ON_ERROR_STOP=1 -v n="ä 1" -v t=$DLOCK_GUARD_TOKEN'
                DLOCK_GUARD_TOKEN=$(dlock run 'ä 1' -- sh -c 'eval "$check" && echo $((DLOCK_TOKEN - 1000))' | tail -n 1)
                echo "$DLOCK_GUARD_TOKEN"
                eval "$check"
                """#
            let finished = try await tool.shell(script)
            let token = try #require(Int(finished.output.dropLast()), "\(finished)")
            #expect(
                finished.exitCode == 3 && finished.errors.contains("token \(token) does not hold \"ä 1\""),
                "\(finished)"
            )
        }
    }

    @Test func `The printed schema serves leases, periods, groups, elections and the benchmark`() async throws {
        try await withTool { tool in
            let script = #"""
                set -e
                dlock schema --name order | psql -Xq -v ON_ERROR_STOP=1
                export DLOCK_STORE='postgres://?lock-schema=order&install=never'
                lease=$(dlock acquire deploy --ttl 10m)
                dlock renew "$lease" >&2
                psql -XAt -c 'SELECT name, state FROM "order".locks'
                dlock release "$lease" >&2
                for n in 1 2; do dlock run --slot today job -- echo "run $n"; done
                dlock run --also deploy job -- echo both
                dlock lead boss -- echo led
                dlock bench --scenario handoff --clients 2 --duration 200ms >&2
                dlock list
                """#
            let finished = try await tool.shell(script)
            #expect(finished.exitCode == 0 && finished.output == "deploy|holds\nrun 1\nboth\nled\n", "\(finished)")
            #expect(try await tool.run("schema", "--name", "a;b").exitCode == 64)
        }
    }

    @Test func `Applying the schema says what it has done, also after the restore of an older dump`() async throws {
        try await TestPostgres.with { server in
            try await server.schema.installVersion1()
            var tool = CommandLineTool(store: "postgres://app@\(server.address)/shop?install=never")
            tool.environment = ["DLOCK_POSTGRES_PASSWORD": PostgresKind.password]
            let finished = try await tool.shell(
                """
                set -e
                upgrade() { for _ in 1 2 3 4 5; do dlock schema --apply && break; done; }
                export PGPASSWORD=$DLOCK_POSTGRES_PASSWORD
                dump=$(pg_dump "${DLOCK_STORE%%[?]*}")
                upgrade
                psql -Xqc 'DROP SCHEMA dlock CASCADE' "${DLOCK_STORE%%[?]*}"
                printf '%s\\n' "$dump" | psql -Xq -v ON_ERROR_STOP=1 "${DLOCK_STORE%%[?]*}" >/dev/null
                unset PGPASSWORD
                upgrade
                dlock schema --apply
                dlock schema --apply --store "$DLOCK_STORE&lock-schema=1"
                """
            )
            let expected = """
                upgraded the schema dlock from version 1 to \(PostgresSchema.version)
                upgraded the schema dlock from version 1 to \(PostgresSchema.version)
                the schema dlock is up to date, version \(PostgresSchema.version)
                installed the schema 1, version \(PostgresSchema.version)

                """
            #expect(finished.exitCode == 0 && finished.output == expected, "\(finished)")

            let url = "'\(server.schema.url())'"
            for arguments in ["--apply --name a", "--apply --store ./locks", "--store \(url)", "--apply \(url)"] {
                let refused = try await tool.shell("dlock schema \(arguments)")
                #expect(refused.exitCode == 64 && !refused.errors.contains(PostgresKind.password), "\(refused)")
            }
        }
    }
}
