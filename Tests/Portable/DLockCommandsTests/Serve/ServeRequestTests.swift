import DistributedLocks
import Testing

@testable import DLockCommands

/// Parses the requests of `dlock serve`: one JSON object on each line of its input. Unknown, repeated or invalid fields
/// are refused. The refusal carries the request's id only if the line would have opened a request.
struct ServeRequestTests {
    private func read(_ text: String) -> ServeRequest? { ServeRequest(.complete(Array(text.utf8))) }

    private func badParts(of request: ServeRequest?) -> (id: Int64?, message: String)? {
        if case .bad(let id, let message) = request { (id, message) } else { nil }
    }

    @Test func `All fields of an acquire request are parsed`() throws {
        let line = """
            {"op":"acquire","id":7,"names":["[[[[[[[[[\\"",{"hex":"fF01"}],"permits":3,"timeout_seconds":0.25,\
            "ttl_seconds":4,"hold_at_most_seconds":9,"label":"x","shared":null,"clock":12.5}\r
            """
        guard case .acquire(7, let acquire) = read(line) else { throw LockError.invalid("not read") }
        #expect(acquire.request.names == [try LockName("[[[[[[[[[\""), try LockName(bytes: [0xFF, 1])])
        #expect(acquire.request.permits == 3)
        #expect(acquire.request.timeout == .milliseconds(250))
        #expect(acquire.request.ttl == .seconds(4))
        #expect(acquire.request.label == "x")
        #expect(acquire.holdAtMost == .seconds(9))
        #expect(acquire.clock == 12.5)
    }

    @Test(arguments: [
        (#""names":[]"#, "names"),
        (#""names":"a""#, "names"),
        (#""names":[{"hex":"f"}]"#, "names"),
        (#""names":[{"hex":"ａａ"}]"#, "names"),
        (#""names":["a"],"names":["b"]"#, "repeated"),
        (#""names":["a"],"timeout":1"#, #""timeout" is unknown"#),
        (#""names":["a"],"timeout_seconds":-1"#, "timeout_seconds"),
        (#""names":["a"],"timeout_seconds":1e300"#, "timeout_seconds"),
        (#""names":["a"],"ttl_seconds":0"#, "ttl_seconds"),
        (#""names":["a"],"hold_at_most_seconds":0"#, "hold_at_most_seconds"),
        (#""names":["a"],"permits":1.5"#, "permits"),
        (#""names":["a"],"permits":2,"shared":true"#, "exclude each other"),
        (#""names":["a"],"permits":2,"one_of":["0"]"#, "exclude each other"),
        (#""names":["a"],"shared":true,"one_of":["0"]"#, "exclude each other"),
        (#""names":["a"],"one_of":[]"#, "at least one"),
        (#""names":["a"],"pick":"last","one_of":["0"]"#, "first or random"),
        (#""names":["a"],"count":1"#, "one_of"),
        (#""names":["a","b"],"one_of":["0"]"#, "one name"),
    ])
    func `A bad acquire is refused under its id`(fields: String, words: String) throws {
        let refusal = try #require(badParts(of: read(#"{"op":"acquire","id":1,"clock":0,\#(fields)}"#)))
        #expect(refusal.id == 1)
        #expect(refusal.message.contains(words))
    }

    @Test func `All fields of a once request are parsed`() throws {
        let line = """
            {"op":"once","id":7,"names":["a"],"per_seconds":1.5,"from_seconds":-2,"guarantee":"at_least_once",\
            "timeout_seconds":0,"ttl_seconds":4,"hold_at_most_seconds":9,"label":"x","clock":12.5}
            """
        guard case .once(7, let once) = read(line) else { throw LockError.invalid("not read") }
        #expect(once.slots == .periods(.milliseconds(1_500), from: UnixTime(microseconds: -2_000_000)))
        #expect(once.guarantee == .atLeastOnce)
        #expect(once.timeout == .zero)
        #expect(once.holdAtMost == .seconds(9))
        #expect(once.lock.ttl == .seconds(4))
        #expect(once.lock.label == "x")
    }

    @Test(arguments: [
        (#""op":"once","names":["a"],"clock":0"#, "exactly one of"),
        (#""op":"once","names":["a"],"clock":0,"each":"day","slot":"v1""#, "exactly one of"),
        (#""op":"once","names":["a"],"clock":0,"each":"year""#, "hour, day, week or month"),
        (#""op":"once","names":["a"],"clock":0,"per_seconds":5,"zone":"UTC""#, #""zone" needs"#),
        (#""op":"once","names":["a"],"clock":0,"each":"day","from_seconds":5"#, #""from_seconds" needs"#),
        (#""op":"once","names":["a"],"clock":0,"each":"day","guarantee":"exactly_once""#, "guarantee"),
        (#""op":"once","names":["a"],"clock":0,"each":"day","shared":true"#, #""shared" is unknown"#),
        (#""op":"once","names":["a"],"clock":0,"each":"day","period":"2027-01-07""#, #""period" needs"#),
        (#""op":"once","names":["a"],"clock":0,"each":"day","no_timeout":true,"timeout_seconds":1"#, "contradict"),
        (#""op":"lead","names":["a","b"],"clock":0"#, "exactly one name"),
        (#""op":"lead","names":["a"],"clock":0,"timeout_seconds":1"#, "unknown"),
        (#""op":"status""#, "names"),
        (#""op":"connect","timeout_seconds":-1"#, "timeout_seconds"),
    ])
    func `A bad once, lead, status or connect is refused under its id`(fields: String, words: String) throws {
        let refusal = try #require(badParts(of: read(#"{"id":1,\#(fields)}"#)))
        #expect(refusal.id == 1)
        #expect(refusal.message.contains(words))
    }

    @Test(arguments: [
        ("release 1", "JSON object"),
        ("[]", "JSON object"),
        ("{\0}\0", "UTF-8"),
        (#"{"op":"renew","id":1}"#, "op"),
        (#"{"op":"acquire","id":-1}"#, "id"),
        (#"{"op":"release","id":1,"force":true}"#, "force"),
        (#"{"op":"release","id":1,"outcome":"done"}"#, "outcome"),
        (#"{"op":"clock"}"#, "missing"),
        (#"{"op":[[[[[[[[1]]]]]]]]}"#, "8 levels"),
    ])
    func `A bad line that opens no request is refused without an id`(line: String, words: String) throws {
        let refusal = try #require(badParts(of: read(line)))
        #expect(refusal.id == nil)
        #expect(refusal.message.contains(words))
    }

    @Test(arguments: [
        #""\ud800""#, #""\u12g4""#, #""\x""#, "\"\t\"", "\"", "01", "1.", "-", "+1", "1e", "NaN", "tru", "[1,]", "[,1]",
        "[1 2]", "{1:2}", "1,", "1}{",
    ])
    func `A request with malformed JSON is refused`(value: String) {
        #expect(throws: LockError.self) { try JSONReader.members(of: Array(#"{"a":\#(value)}"#.utf8)) }
    }

    @Test func `JSON escapes, numbers and whitespace are parsed`() throws {
        let line = #" { "a" : [ "é\u00e9\ud83d\ude00\/\\\b\f\n\r\t" , -12 , 2.5E+1 , false , { } , [ ] ] } "#
        let text = JSONValue.string("éé😀/\\\u{8}\u{C}\n\r\t")
        let values = [text, .integer(-12), .number(25), .boolean(false), .object([JSONValue.Member]()), .array([])]
        #expect(try JSONReader.members(of: Array(line.utf8)) == [JSONValue.Member(name: "a", value: .array(values))])
    }

    @Test func `An empty line is no request`() {
        #expect(read(" \r") == nil)
    }

    @Test func `A line that is too long is reported once, and the next one is read`() {
        var splitter = LineSplitter(limit: 2)
        func split(_ text: String) -> [LineSplitter.Line] {
            var lines: [LineSplitter.Line] = []
            splitter.split(ArraySlice(text.utf8), into: &lines)
            return lines
        }
        #expect(split("ab\nabc") == [.complete([97, 98]), .tooLong])
        #expect(split("defg\na") == [])
        #expect(split("\n") == [.complete([97])])
    }

    /// A stray continuation byte, an overlong form, a surrogate, and a sequence that the quote cuts short.
    @Test(arguments: [[0x80], [0xC0, 0xAF], [0xED, 0xA0, 0x80], [0x61, 0xE2, 0x82]] as [[UInt8]])
    func `A string that is not UTF-8 is refused`(bytes: [UInt8]) {
        let line = Array(#"{"a":""#.utf8) + bytes + Array(#""}"#.utf8)
        #expect(throws: LockError.self) { try JSONReader.members(of: line) }
    }
}
