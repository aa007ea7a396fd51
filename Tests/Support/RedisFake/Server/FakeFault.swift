/// What happens to the next command of a kind.
struct FakeFault {
    enum Action: Equatable {
        /// The connection ends before the command is carried out.
        case cutBefore
        /// The connection ends when the command has been carried out, before its reply.
        case cutAfter
        /// The command is answered with an error, and not carried out.
        case fail(String)
    }

    let action: Action
    /// A text that is part of the command: its name, or the SHA-1 of a script.
    let text: String

    /// Whether it happens to a command.
    func fits(_ words: [[UInt8]]) -> Bool {
        words.prefix(2).contains { $0.count == text.utf8.count && $0.keyword == text }
    }
}

/// What is wrong with a server, for as long as it is.
struct FakeTroubles {
    /// It loads its data.
    var isLoading = false
    /// A script runs for too long.
    var isBusy = false
    /// It has no memory.
    var isFull = false
    /// Why it refuses writes, with the code (`MISCONF …`); `nil` if it does not.
    var writeRefusal: String?
}
