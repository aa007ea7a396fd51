public import DistributedLocks

/// The tables and functions that a ``PostgresStore`` needs in its database.
///
/// By default the first acquire installs them, and a client that runs as their owner upgrades an older version. Use
/// ``sql`` to do either yourself, as in a migration.
public struct PostgresSchema: Hashable, Sendable {
    /// The version that this library installs, and the oldest one that it uses.
    public static let version = 8

    /// The name of the schema.
    public let name: String

    /// Checks the name of a schema.
    ///
    /// - Throws: `LockError.invalid` unless it has 1 to 63 lower-case letters, digits and underscores.
    public init(named name: String = "dlock") throws(LockError) {
        let isPlain = name.unicodeScalars.allSatisfy {
            ("a"..."z").contains($0) || ("0"..."9").contains($0) || $0 == "_"
        }
        guard isPlain, (1...63).contains(name.utf8.count) else {
            throw .invalid("the name of a schema has 1 to 63 lower-case letters, digits and underscores")
        }
        self.name = name
    }

    /// One statement that installs the schema, or upgrades an older one. Run it in a transaction of its own.
    ///
    /// The statement skips an upgrade with a warning if its role lacks the rights, or if a publication covers the
    /// schema.
    public var sql: String { sql(subscribersAreReady: false) }

    /// The statement of ``sql``. With `subscribersAreReady` it also upgrades a schema that a publication covers: pass
    /// `true` only when all subscribers have this version.
    public func sql(subscribersAreReady: Bool) -> String {
        adapt(SchemaScript().sql(for: .script, subscribersAreReady: subscribersAreReady))
    }

    /// Rewrites SQL that is written for the schema `dlock` to use this one. The name was checked, so it needs no
    /// escaping.
    func adapt(_ sql: String) -> String {
        guard name != "dlock" else { return sql }
        return sql.replacing("dlock.", with: "\"\(name)\".").replacing("SCHEMA dlock", with: "SCHEMA \"\(name)\"")
            .replacing("'dlock'", with: "'\(name)'")
    }
}
