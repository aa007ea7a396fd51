import DistributedLocks
import Testing

@testable import RedisLocks

/// The error text of a Redis server is not trusted. It is shortened and escaped before it is shown, and checked for a
/// password that it repeats.
@Suite struct LongErrorTests {
    @Test(arguments: ["ERR ", "OOM ", "NOPERM ", ""])
    func `A few hundred bytes of a long error are quoted`(_ code: String) {
        let error = RESPError(text: code + "\u{1B}[2J" + String(repeating: "y", count: 1_000_000))
        let text = error.lockError(store: "s", doing: "HELLO").description
        #expect(text.utf8.count < 700 && text.contains("\\u{1b}[2Jyyy") && text.contains("more bytes"), "\(text)")
    }

    @Test func `A shortened error is still recognized as raised inside a script`() {
        let place = " script: \(String(repeating: "a", count: 40)), on @user_script:120."
        #expect(RESPError(text: "ERR " + String(repeating: "y", count: 9_000) + place).insideScript.isInsideScript)
    }

    @Test func `A secret is found in an error, also if only a part of it is left`() {
        let token = (0..<600).map { "\($0)" }.joined()
        #expect(RESPError(text: "ERR refused: HELLO 3 AUTH default \(token)").repeats(token))
        #expect(RESPError(text: "ERR refused: \(token.prefix(20))").repeats(token))
        #expect(RESPError(text: "ERR refused: sesame").repeats("sesame"))
        #expect(!RESPError(text: "ERR wrong password").repeats("my-password-1"))
    }

    @Test func `An errno in a server's error text does not become the cause of the error`() {
        #expect(RESPError(text: "proxy: [errno 28]").lockError(store: "s", doing: "x").cause == nil)
    }
}
