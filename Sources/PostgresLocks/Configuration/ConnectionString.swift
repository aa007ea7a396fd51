import DistributedLocks
import NetworkSupport

/// Rewrites the connection strings of libpq, JDBC and SQLAlchemy as the strict URLs that `ServerURL` reads.
///
/// A password must never end up in another field, such as the host or the user, since those are shown in messages. So a
/// text that could be read that way is refused.
enum ConnectionString {
    private typealias Text = Substring.UnicodeScalarView

    /// Whether a text is in one of these notations.
    static func isRecognized(_ text: String) -> Bool {
        let text = text[...].unicodeScalars
        guard beginsWithKeyword(text) else { return afterScheme(text) != nil }
        // A text of keywords must name a server or database, since `password=…,db1:6380` is a notation for Redis.
        return text.split { isSpace($0) || $0 == "=" }.contains { ["host", "dbname", "service"].contains(String($0)) }
    }

    /// The URL; the text itself if it is in no known notation.
    static func url(_ string: String) throws(LockError) -> String {
        let text = string[...].unicodeScalars
        if beginsWithKeyword(text) { return "postgres://" + query(try options(ofKeywords: text)) }
        guard var rest = afterScheme(text) else { return string }
        let user = takeUser(&rest)
        let address = rest.prefix { $0 != "?" }
        var options = rest[address.endIndex...].dropFirst().split(separator: "&").map { String($0) }
        if string.lowercased().hasPrefix("jdbc:") {
            options = options.map { $0.replacing("+", with: "%20") }
            // Unlike libpq, JDBC verifies the server with `ssl=true`.
            if options.contains("ssl=true"), !options.contains(where: { $0.hasPrefix("sslmode=") }) {
                options.append("sslmode=verify-full")
            }
        }
        return "postgres://" + user + String(address) + query(options)
    }

    private static func query(_ options: [String]) -> String {
        // As in libpq, the last value of a repeated option counts. Repeats of security options are not merged, since
        // a repeat must not weaken a check.
        var seen: Set<String> = []
        let lastValues = options.reversed().filter { option in
            let name = String(option.unicodeScalars.prefix { $0 != "=" })
            let isCheck = name.hasPrefix("ssl") || ["channel_binding", "require_auth"].contains(name)
            let mayRepeat = LibpqSettings.names.contains(name) && !isCheck
            return !mayRepeat || seen.insert(name).inserted
        }
        let options = lastValues.reversed().filter { $0 != "password=" }
        return options.isEmpty ? "" : "?" + options.joined(separator: "&")
    }

    /// What follows `[jdbc:]postgresql[+driver]://`.
    private static func afterScheme(_ text: Text) -> Text? {
        let text = String(text.prefix(5)).lowercased() == "jdbc:" ? text.dropFirst(5) : text
        let scheme = text.prefix { $0 != ":" && $0 != "/" }
        guard PostgresConfiguration.schemes.contains(String(scheme.prefix { $0 != "+" }).lowercased()),
            text[scheme.endIndex...].starts(with: "://".unicodeScalars)
        else { return nil }
        return text[scheme.endIndex...].dropFirst(3)
    }

    /// Removes `user:password@` from the text, and returns it in strict form. libpq allows `#`, `?` and an empty
    /// password there.
    private static func takeUser(_ text: inout Text) -> String {
        let login = text.prefix { $0 != "@" && $0 != "/" }
        let user = login.prefix { !":?#".unicodeScalars.contains($0) }
        let password = login[user.endIndex...]
        // In `db:5432?password=a@b`, libpq would take a part of the password for the host.
        guard text[login.endIndex...].first == "@", password.first == ":",
            !password.drop(while: { $0 != "?" }).contains("=")
        else { return "" }
        text = text[login.endIndex...].dropFirst()
        let encoded = password.map { $0 == "#" ? "%23" : $0 == "?" ? "%3F" : String($0) }.joined()
        return String(user) + (password.count == 1 ? "" : encoded) + "@"
    }

    private static func beginsWithKeyword(_ text: Text) -> Bool {
        var text = text
        return takeKeyword(&text).map { name in
            LibpqSettings.names.contains(name) || PostgresConfiguration.options.contains { $0.option.name == name }
        } ?? false
    }

    /// Removes `keyword =` from the text, and returns the keyword.
    private static func takeKeyword(_ text: inout Text) -> String? {
        let name = text.drop(while: isSpace).prefix { $0 != "=" && !isSpace($0) }
        text = text[name.endIndex...].drop(while: isSpace)
        guard text.popFirst() == "=" else { return nil }
        text = text.drop(while: isSpace)
        return String(name)
    }

    /// Reads `host=db1 password='a b'`. The last value of a keyword counts.
    private static func options(ofKeywords text: Text) throws(LockError) -> [String] {
        let syntaxError = LockError.invalid(
            #"a connection string has keyword=value between spaces; leave out an empty value, and quote one with a space, ; or =: 'a b\'c'"#
        )
        var (text, values) = (text, [String: String]())
        while !text.allSatisfy(isSpace) {
            guard let name = takeKeyword(&text) else { throw syntaxError }
            let isQuoted = text.first == "'" && text.popFirst() != nil
            var value = String.UnicodeScalarView()
            while let next = text.first, isQuoted ? next != "'" : !isSpace(next) {
                text.removeFirst()
                value.append(next == "\\" ? text.popFirst() ?? next : next)
            }
            // In .NET's `user=app;password=…`, the password would become a part of the user.
            guard isQuoted ? text.popFirst() == "'" : name == "password" || !value.contains(";") else {
                throw syntaxError
            }
            // After an empty shell variable, the next option would become the value: `password= sslmode=require`.
            guard isQuoted || !beginsWithKeyword(value[...]), name == "password" || !String(value).contains("password=")
            else { throw syntaxError }
            values[PercentCoding.encode(name)] = PercentCoding.encode(String(value))
        }
        return values.map { "\($0)=\($1)" }.sorted()
    }

    private static func isSpace(_ scalar: Unicode.Scalar) -> Bool { scalar.isASCII && scalar.properties.isWhitespace }
}
