import TestSupport

@testable import ServerSupport

extension TestSchema {
    /// Dumps the schema, and returns a closure that restores the dump.
    func dump(_ options: String...) async throws -> () async throws -> Void {
        let (folder, url) = (TemporaryFolder(), "postgres://admin@\(server.address)/shop")
        try await blocking {
            try ChildProgram.run(["pg_dump", "-Fc", "-n", name, "-f", folder.file("dump"), url] + options)
        }
        return {
            // The restore locks the tables in another order than a request, and can lose the deadlock.
            try await waitForSuccess(of: "the restore") {
                try await blocking {
                    try ChildProgram.run(["pg_restore", "--clean", "-1", "-d", url, folder.file("dump")])
                }
            }
        }
    }
}
