/// A command that is answered with an error.
struct FakeRefusal: Error {
    let reply: FakeReply

    init(_ reply: FakeReply) { self.reply = reply }

    /// An error with its code.
    init(_ text: String) { reply = .error(text) }

    static let syntax = FakeRefusal("ERR syntax error")
    static let notInteger = FakeRefusal("ERR value is not an integer or out of range")
    static let notNumber = FakeRefusal("ERR value is not a valid float")
    static let wrongType = FakeRefusal("WRONGTYPE Operation against a key holding the wrong kind of value")
}
