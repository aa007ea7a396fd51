/// A kind of store, with the URLs that name it. A program that has a list of kinds can open any of their stores by its
/// URL.
public struct StoreKind: Sendable {
    /// Looks up environment variables.
    public typealias Environment = (String) -> String?

    /// A form of URLs, and the stores that it names.
    public struct Form: Hashable, Sendable {
        /// The URL: `redis://[user[:password]@]host[:port]`.
        public let url: String
        /// The store that the URL names: a phrase without a full stop.
        public let meaning: String

        /// Describes a form.
        public init(_ url: String, _ meaning: String) {
            self.url = url
            self.meaning = meaning
        }
    }

    /// The name of the kind of store: `Redis`.
    public let name: String
    /// The schemes of its URLs, in lower case and without the colon.
    public let schemes: [String]
    /// How its URLs look.
    public let forms: [Form]
    /// The shortest URL, for messages: `redis://host`.
    public let example: String
    /// The options that the URL can have after the question mark.
    public var options: [StoreOption] { makeOptions() }
    package let passwordVariable: String?
    package let isWithinProcess: Bool
    /// Reads a URL with one of the schemes. Nothing is opened.
    public let read: @Sendable (String, @escaping Environment) throws(LockError) -> NamedStore
    /// Whether ``read`` takes a text that has none of the schemes.
    package var isOtherNotation: @Sendable (String) -> Bool = { _ in false }
    /// A closure, since making the texts takes time, and only help and documentation need them.
    private let makeOptions: @Sendable () -> [StoreOption]

    /// Describes a kind of store.
    ///
    /// - Parameters:
    ///   - name: The name of the kind of store.
    ///   - schemes: The schemes of its URLs, in lower case and without the colon.
    ///   - forms: How its URLs look.
    ///   - example: The shortest URL, for messages.
    ///   - options: The options that its URLs can have.
    ///   - passwordVariable: The environment variable that the password is taken from if a URL names none; `nil` for
    ///     stores without passwords.
    ///   - isWithinProcess: Whether the locks are seen by this process alone.
    ///   - read: Reads a URL with one of the schemes. Nothing is opened.
    public init(
        name: String,
        schemes: [String],
        forms: [Form],
        example: String,
        options: @autoclosure @escaping @Sendable () -> [StoreOption] = [],
        passwordVariable: String? = nil,
        isWithinProcess: Bool = false,
        read: @escaping @Sendable (String, @escaping Environment) throws(LockError) -> NamedStore
    ) {
        self.name = name
        self.schemes = schemes
        self.forms = forms
        self.example = example
        self.passwordVariable = passwordVariable
        self.isWithinProcess = isWithinProcess
        self.read = read
        makeOptions = options
    }
}
