import DistributedLocks
import Examples
import Foundation
import Testing

/// `Examples/GuardedWrite.swift`.
@Suite struct GuardedWriteTests {
    @Test func `The database refuses a holder that a later one has overtaken`() async throws {
        let database = try SQLite()
        let locks = LockService(MemoryStore())
        for body in ["new", "paid"] { try await changeOrder("42", to: body, in: database, locks) }
        // A later holder's token; the next ones of this store are smaller.
        #expect(try await database.execute("UPDATE orders SET fence = 9000000000000000000", []) == 1)
        await #expect(throws: WriteRefused.self) { try await changeOrder("42", to: "lost", in: database, locks) }
        #expect(
            try await database.execute("UPDATE orders SET fence = 1 WHERE id = ?1 AND body = ?2", ["42", "paid"]) == 1
        )
    }
}

/// A real database in a file, through Python's driver, which the tests of other clients need anyway.
private final class SQLite: Database {
    private static let driver = """
        import sqlite3, sys
        with sqlite3.connect(sys.argv[1]) as connection:
            print(connection.execute(sys.argv[2], sys.argv[3:]).rowcount)
        """
    private let file = FileManager.default.temporaryDirectory.appendingPathComponent("orders-\(UUID().uuidString).db")

    init() throws {
        _ = try run("CREATE TABLE orders (id TEXT PRIMARY KEY, body TEXT, fence BIGINT)", [])
    }

    deinit { try? FileManager.default.removeItem(at: file) }

    func execute(_ statement: String, _ values: [String]) async throws -> Int {
        try #require(Int(try run(statement, values)))
    }

    private func run(_ statement: String, _ values: [String]) throws -> String {
        let (process, output) = (Process(), Pipe())
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = ["python3", "-c", Self.driver, file.path, statement] + values
        process.standardOutput = output
        try process.run()
        let text = String(decoding: try output.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
        process.waitUntilExit()
        #expect(process.terminationStatus == 0)
        return text.trimmingCharacters(in: .newlines)
    }
}
