/// The values of `HTTPS_PROXY` and `NO_PROXY`, as client-go reads them: the name in lower case counts only if that in
/// upper case is unset or empty.
struct ProxyVariables: Hashable, Sendable, CustomReflectable {
    struct Variable: Hashable {
        let name: String
        let value: String
    }

    /// The proxy's URL, with the name of its variable for error messages.
    let url: Variable?
    /// The value of `NO_PROXY`.
    let exceptions: String

    /// Hides the URL from reflection, since it may have a password.
    var customMirror: Mirror { Mirror(self, children: []) }

    init(_ environment: (String) -> String?) {
        url = Self.first(of: ["HTTPS_PROXY", "https_proxy"], in: environment)
        exceptions = Self.first(of: ["NO_PROXY", "no_proxy"], in: environment)?.value ?? ""
    }

    private static func first(of names: [String], in environment: (String) -> String?) -> Variable? {
        names.map { Variable(name: $0, value: environment($0) ?? "") }.first { !$0.value.isEmpty }
    }
}
