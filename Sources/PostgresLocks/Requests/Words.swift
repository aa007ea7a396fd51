import DistributedLocks
import NetworkSupport

/// Reads an ``Answer`` or a ``Message`` word by word.
struct Words {
    /// The most entries of a list in an answer: a status has 10,000 holders and as many waiters.
    static let maximumCount = 20_000

    private let separator: UInt8
    /// The next word, and the text from its end.
    private var word: Substring.UTF8View?
    private var rest: Substring.UTF8View

    init(_ text: Substring, separator: Unicode.Scalar = " ") {
        (self.separator, rest) = (UInt8(ascii: separator), text.utf8)
        findWord()
    }

    var isEmpty: Bool { word == nil }

    mutating func next() throws(MalformedAnswer) -> Substring {
        let found = try required(word.take())
        if rest.popFirst() != nil { findWord() }
        return Substring(found)
    }

    private mutating func findWord() {
        let end = rest.firstIndex(of: separator) ?? rest.endIndex
        (word, rest) = (rest[..<end], rest[end...])
    }

    mutating func number<Number: FixedWidthInteger>() throws(MalformedAnswer) -> Number { try required(Number(next())) }
    mutating func token() throws(MalformedAnswer) -> FencingToken { FencingToken(rawValue: try number()) }
    mutating func bytes() throws(MalformedAnswer) -> [UInt8] { try required([UInt8](hex: next())) }
    mutating func name() throws(MalformedAnswer) -> LockName { try required(try? LockName(bytes: bytes())) }

    mutating func owner() throws(MalformedAnswer) -> OwnerID {
        try required(OwnerID(String(decoding: next().utf8.filter { $0 != UInt8(ascii: "-") }, as: UTF8.self)))
    }

    /// The time until the first waiter has to check.
    mutating func check() throws(MalformedAnswer) -> Duration { .microseconds(max(0, try number() as Int64)) }

    mutating func contention() throws(MalformedAnswer) -> Contention {
        let ahead: Int32 = try number()
        return Contention(holders: try participants().map(\.holder), ahead: Int(ahead))
    }

    mutating func heartbeat() throws(MalformedAnswer) -> HeartbeatAnswer {
        let blocker = Blocker(handsOver: true, remaining: try check(), holders: [])
        var places: [HeartbeatAnswer.Place] = []
        while !isEmpty {
            guard places.count < Self.maximumCount else { throw MalformedAnswer() }
            let word = try next()
            if word == "seen" { break }
            var value = Words(word.drop { $0 == "=" })
            places.append(
                try word.first == "=" ? .granted(value.token()) : .queued(ahead: Int(value.number() as Int32))
            )
        }
        return HeartbeatAnswer(blocker: blocker, places: places)
    }

    /// The end of the answer to a heartbeat. Version 3 of the schema has no token there.
    mutating func seenHolders() throws(MalformedAnswer) -> SeenHolders {
        let lease = try check()
        return SeenHolders(longestLease: lease, token: isEmpty ? nil : try token())
    }

    /// The end of the answer to a watch, from version 6 of the schema on.
    mutating func seenTables() throws(MalformedAnswer) -> Int64? {
        guard !isEmpty, try next() == "seen" else { return nil }
        return try number() as Int64
    }

    /// The claims up to the next word that is none.
    mutating func participants() throws(MalformedAnswer) -> [LockStatus.Participant] {
        var participants: [LockStatus.Participant] = []
        while word?.contains(UInt8(ascii: ",")) == true {
            guard participants.count < Self.maximumCount else { throw MalformedAnswer() }
            var fields = Words(try next(), separator: ",")
            participants.append(try fields.participant())
        }
        return participants
    }

    private mutating func participant() throws(MalformedAnswer) -> LockStatus.Participant {
        let (owner, permits): (_, Int) = try (owner(), number())
        let mode: LockMode = permits > 0 ? .permit(of: permits) : permits == 0 ? .exclusive : .shared
        var claim = LockStatus.Participant(holder: Holder(), mode: mode, owner: owner)
        if !skipNull() { claim.token = try token() }
        if !skipNull() { claim.remaining = .milliseconds(try number() as Int64) }
        if !skipNull() { claim.holder.heldSince = UnixTime(microseconds: try number()) }
        if !skipNull() { claim.holder.host = String(decoding: try bytes(), as: UTF8.self) }
        if !skipNull() { claim.holder.processID = try number() as Int32 }
        if !skipNull() { claim.holder.label = String(decoding: try bytes(), as: UTF8.self) }
        if !skipNull() { claim.holder.waitingSince = UnixTime(microseconds: try number()) }
        if !isEmpty { claim.holder.guardedBy = try number() as Int32 }
        return claim
    }

    private mutating func skipNull() -> Bool { word?.elementsEqual("-".utf8) == true && (try? next()) != nil }
}

private func required<Value>(_ value: Value?) throws(MalformedAnswer) -> Value {
    guard let value else { throw MalformedAnswer() }
    return value
}
