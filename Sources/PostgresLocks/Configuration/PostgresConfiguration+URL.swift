public import DistributedLocks
import NetworkSupport

// Makes a configuration from a URL or a connection string, once `LibpqSettings` has resolved its keywords.
//
// A password that the URL gives or points to wins over the store's own variable, and that over `PGPASSWORD`. The
// password file comes last, and is read at each login.

extension PostgresConfiguration {
    /// Reads a URL such as `postgres://app@db1,db2/shop?sslmode=verify-full`.
    ///
    /// The notations `host=db1 dbname=shop`, `jdbc:postgresql://` and `postgresql+driver://` are accepted too.
    ///
    /// As in libpq, the `PG*` variables, `~/.pgpass` and `~/.postgresql` fill in what the URL leaves out.
    /// Without `HOME`, `~` is the home folder in the user database. Some details differ from libpq:
    ///
    /// - If the URL names a host, a variable that would select another port or database is refused.
    /// - A store needs a database or a user. The user of the process never selects the database.
    /// - A URL that repeats an `ssl…` option, `channel_binding` or `require_auth` is refused. Of libpq's other options
    ///   the last value counts.
    /// - A `.pgpass` that others can read is an error, not a warning. So is a missing `sslrootcert`.
    /// - Passwords are not normalized (SASLprep). That matters only for those that are not in Unicode form NFKC, or
    ///   have invisible characters. Give such a password in its normalized form: `m2` for `m²`.
    /// - An `@` after the host is written `%40`. Empty values are refused. The keyword form needs `host` or `dbname`.
    /// - A file `~/.postgresql/root.crl` beside a root certificate is refused, unless the option `ca` names that
    ///   certificate.
    /// - `default_transaction_read_only=on` in `PGOPTIONS` is ignored. So is `PGSERVICE`, if the URL has a user, host,
    ///   port, database, and an `sslmode` that verifies or is `disable`.
    ///
    /// - Throws: `LockError.invalid`, which never contains the password.
    public init(url: String) throws(LockError) {
        try self.init(url: url, fallbackPasswordVariable: nil, environment: nil)
    }

    package init(url: String, fallbackPasswordVariable: String?, environment: ((String) -> String?)?) throws(LockError)
    {
        let environment = environment ?? processVariable
        let settings = try LibpqSettings(url, environment)
        let values = settings.values
        self.init(serverNames: try settings.servers())
        (user, database, passwordFile) = (values["user"], values["dbname"], values["passfile"])
        (applicationName, serverOptions) = (values["application_name"] ?? applicationName, values["options"])
        try read(options: values)
        for variable in [fallbackPasswordVariable, "PGPASSWORD"] where credentials == nil {
            credentials = try Password.find(
                written: values["password"],
                file: values["password-file"],
                variable: values["password-env"],
                fallback: variable,
                environment: environment
            ).map { ServerCredentials(user: nil, secret: $0) }
        }
        try validateSettings()
    }

    package static func isOtherNotation(_ text: String) -> Bool { ConnectionString.isRecognized(text) }
}
