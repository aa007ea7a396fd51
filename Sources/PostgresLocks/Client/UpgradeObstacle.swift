import DistributedLocks

/// Why a client may not upgrade an older schema itself: a value without I/O, for the handshake and for the doctor.
enum UpgradeObstacle: Hashable, Sendable {
    /// The URL has `install=never`.
    case forbidden
    /// The subscribers of this publication need the new version first.
    case publication(String)
    /// The routines belong to this other role, or it lacks `CREATE` on the schema.
    case rights(owner: String)

    /// Whether this role owns the routines, alone or through a group, and may create objects beside them. A superuser
    /// counts only as the owner itself, since the triggers of another owner would run in its session.
    private static let mayUpgrade = """
        has_schema_privilege(proowner, pronamespace, 'CREATE')
        AND (pg_get_userbyid(proowner) = current_user
             OR current_setting('is_superuser') = 'off' AND pg_has_role(proowner, 'USAGE'))
        """

    /// Returns rows of a name and a value.
    static let sql = """
        WITH step AS (SELECT proowner, pronamespace FROM pg_proc JOIN pg_namespace n ON n.oid = pronamespace
                       WHERE nspname = 'dlock' AND proname = 'step' LIMIT 1)
        VALUES ('publication', (\(SchemaScript.publication))::text),
               ('routine-owner', (SELECT pg_get_userbyid(proowner) FROM step)::text),
               ('may-upgrade', (SELECT \(mayUpgrade) FROM step)::text)
        """

    /// Judges the result of ``sql``; `nil` if the client may upgrade.
    init?(_ values: [String: String], _ installation: PostgresConfiguration.Installation) {
        if let name = values["publication"] {
            self = .publication(name)
        } else if values["may-upgrade"] != "true" {
            self = .rights(owner: values["routine-owner"] ?? "")
        } else if installation == .never {
            self = .forbidden
        } else {
            return nil
        }
    }

    var cause: String {
        switch self {
        case .forbidden: "install=never forbids an upgrade"
        case .publication(let name): "the publication \(excerpt(name)) covers it"
        case .rights(let owner): "only the role \(excerpt(owner)) upgrades it, and needs CREATE on it"
        }
    }

    var remedy: String {
        switch self {
        case .forbidden: "run 'dlock schema --apply'"
        case .publication: PostgresSchema.publicationAdvice
        case .rights: "run 'dlock schema --apply' as that role"
        }
    }
}
