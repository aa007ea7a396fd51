import Testing

@testable import DLockCommands

/// The store's event loop reads the requests of `dlock serve`, and also renews its leases. So it must leave each line
/// that can take long to a thread, together with all lines behind it.
struct RequestLinesTests {
    private static func clock(_ seconds: Int) -> String { #"{"op":"clock","clock":\#(seconds)}"# }

    /// What the loop and then the thread get of one read. A request other than `clock` appears as -1.
    private func receive(_ lines: [String]) -> (onLoop: [Int], onThread: [Int]) {
        func number(_ request: ServeRequest) -> Int {
            if case .clock(let seconds) = request { Int(seconds) } else { -1 }
        }
        var input = RequestLines()
        var onLoop: [Int] = []
        var onThread: [Int] = []
        let bytes = ArraySlice(lines.map { $0 + "\n" }.joined().utf8)
        let isDone = input.receiveQuick(adding: bytes) { onLoop.append(number($0)) }
        input.receiveAll(adding: []) { onThread.append(number($0)) }
        #expect(isDone == onThread.isEmpty)
        return (onLoop, onThread)
    }

    @Test(arguments: [
        #"{"op":"acquire","id":1,"names":["a"],"clock":0}"#,
        #"{"op":"once","id":1,"names":["a"],"per_seconds":60,"clock":0}"#,
        #"{"op":"once","id":1,"names":["a"],"each":"day","clock":0}"#,
        "?",
    ])
    func `The loop handles an ordinary line`(line: String) {
        #expect(receive([Self.clock(1), line, "", Self.clock(2)]) == ([1, -1, 2], []))
    }

    @Test func `A time zone is read on the thread`() {
        let job = #"{"op":"once","id":1,"names":["a"],"each":"day","zone":"Europe/Berlin","clock":0}"#
        #expect(receive([Self.clock(1), job, Self.clock(2)]) == ([1], [-1, 2]))
    }

    @Test func `A long line is parsed on the thread`() {
        let padding = String(repeating: " ", count: RequestLines.quickLineBytes)
        #expect(receive([Self.clock(1), Self.clock(2) + padding, Self.clock(3)]) == ([1], [2, 3]))
    }

    @Test func `The loop handles a bounded number of lines of one read`() {
        let limit = RequestLines.quickLines
        #expect(receive((0..<1_000).map(Self.clock)) == (Array(0..<limit), Array(limit..<1_000)))
    }
}
