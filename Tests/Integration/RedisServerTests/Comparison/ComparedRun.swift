@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Plays steps to a server, and writes down what the clients see. What differs from run to run is left out: times, and
/// the order of what has none.
struct ComparedRun {
    private struct Client {
        let link: Int
        let number: Int
    }

    private let server: any ComparedServer
    /// Whether the texts of errors count, and not only their codes.
    private let comparesTexts: Bool
    private var clients: [Client] = []
    /// Times and tokens, in the order in which they were first seen.
    private var times: [String: String] = [:]
    private var markers = 0
    /// The index of each step, followed by what was seen.
    private(set) var lines: [String] = []

    /// Plays the steps.
    ///
    /// - Throws: What connecting or reading throws.
    init(_ steps: [ComparedStep], on server: any ComparedServer, comparesTexts: Bool) throws {
        self.server = server
        self.comparesTexts = comparesTexts
        try server.setMemory(isFull: false)
        for client in 0..<ComparedStepWriter.clients { clients.append(try introduce(client)) }
        try play(0, ["FLUSHALL"])
        try play(0, ["SCRIPT", "FLUSH"])
        lines = []
        for (index, step) in steps.enumerated() {
            lines.append("\(index)")
            switch step {
            case .command(let client, let words): try play(client, words)
            case .memory(let isFull): try server.setMemory(isFull: isFull)
            case .expire(let client, let key):
                try play(client, ["PEXPIRE", key, "1"])
                server.pause()
                try play(client, ["GET", key])
            case .kill(let client, let victim):
                try play(client, ["CLIENT", "KILL", "ID", "\(clients[victim].number)"])
                server.close(clients[victim].link)
                clients[victim] = try introduce(victim)
            }
        }
        for client in clients { server.close(client.link) }
    }

    private mutating func introduce(_ client: Int) throws -> Client {
        let link = try server.open()
        let isOld = client == ComparedStepWriter.clients - 1
        let channel = "dlock:\(ComparedStepWriter.name(client))"
        var greeting = [["HELLO", isOld ? "2" : "3"], ["CLIENT", "ID"]]
        if !isOld { greeting += [["CLIENT", "TRACKING", "ON", "OPTIN"], ["SUBSCRIBE", channel]] }
        var number = 0
        for words in greeting {
            try server.send(words, on: link)
            let reply = try server.next(on: link)?.value
            if words == ["CLIENT", "ID"] { number = reply?.number ?? 0 }
        }
        return Client(link: link, number: number)
    }

    /// A client sends a command; everything that the clients see then is read.
    private mutating func play(_ client: Int, _ words: [String]) throws {
        try server.send(words, on: clients[client].link)
        // Its own answer comes first: until then the server may not have done yet what the others are to hear of.
        for index in [client] + clients.indices.filter({ $0 != client }) {
            try synchronize(index, words)
        }
    }

    private mutating func synchronize(_ client: Int, _ words: [String]) throws {
        markers += 1
        let marker = "marker \(markers)"
        try server.send(["ECHO", marker], on: clients[client].link)
        var frames: [RESPStream.Frame] = []
        while let frame = try server.next(on: clients[client].link), frame.value.text != marker { frames.append(frame) }
        // Messages first: servers differ in whether they come before the reply, and times are named as they are read.
        let push = UInt8(ascii: ">")
        var messages = frames.filter { $0.bytes[0] == push }.map { text($0.value, of: words) }
        let replies = frames.filter { $0.bytes[0] != push }.map { frame in
            "\(Character(UnicodeScalar(frame.bytes[0])))\(text(frame.value, of: words))"
        }
        // Of several patterns that fit, servers begin with any.
        let isOfPattern = { (message: String) in message.contains("pmessage") }
        messages = messages.filter { !isOfPattern($0) } + messages.filter(isOfPattern).sorted()
        lines += messages.map { "client \(client) hears \($0)" } + replies.map { "client \(client): \($0)" }
    }

    /// A value without what differs from run to run.
    private mutating func text(_ value: Reply, of words: [String]) -> String {
        switch value {
        case .status(let text): return "'\(relative(text))'"
        case .error(let text): return "error \(comparesTexts ? text : String(text.prefix { $0 != " " }))"
        case .integer(let number): return relative("\(number)")
        case .bulk(let bytes):
            return
                "'\(String(decoding: bytes, as: UTF8.self).split(separator: " ", omittingEmptySubsequences: false).map { relative(String($0)) }.joined(separator: " "))'"
        case .null: return "null"
        case .push(let items): return "\(items.map { text($0, of: []) })"
        case .array(let items):
            let texts = items.map { text($0, of: words) }
            return "\(Self.hasOrder(words) ? texts : texts.sorted())"
        }
    }

    private static func hasOrder(_ words: [String]) -> Bool {
        let unordered = ["HKEYS", "SCAN"]
        return !words.contains { word in word.utf8.count < 200 && unordered.contains { word.contains($0) } }
    }

    /// A number without the time in it: microseconds since 1970 by the order in which they were first seen, remaining
    /// times by what they began with.
    private mutating func relative(_ word: String) -> String {
        if word.hasPrefix("-"), word.count == 17 { return "-" + relative(String(word.dropFirst())) }
        if let number = Int(word), 500...3_000 ~= number { return "the rest of a pause" }
        guard let number = Int(word), number > 10_000 else { return word }
        if number < 10_000_000 { return "\((number + 9_999) / 10_000 * 10_000)" }
        if 1_600_000_000_000..<2_200_000_000_000 ~= number { return "a time in ms" }
        guard number > 1_600_000_000_000_000, number < 2_200_000_000_000_000 else { return word }
        let name = times[word] ?? "time \(times.count)"
        times[word] = name
        return name
    }
}
