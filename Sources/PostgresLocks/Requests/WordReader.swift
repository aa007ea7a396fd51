import DistributedLocks
import NetworkSupport

/// A cursor over the text that the stored procedure `dlock.run` returns, which parses one word at a time.
///
/// ``Answer`` and ``Message`` are read with it. With another separator it splits a result into lines, or a claim into
/// its fields. The text is not trusted: a missing or invalid word throws ``MalformedAnswer``, and lists are bounded.
struct WordReader {
    /// The most entries of a list in an answer: a status has 10,000 holders and as many waiters.
    static let maximumCount = 20_000

    private let separator: UInt8
    /// The next word; `nil` at the end of the text.
    private var word: Substring.UTF8View?
    /// The text after that word, beginning with the separator.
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

    /// Reads a UUID, with or without hyphens.
    mutating func owner() throws(MalformedAnswer) -> OwnerID {
        try required(OwnerID(String(decoding: next().utf8.filter { $0 != UInt8(ascii: "-") }, as: UTF8.self)))
    }

    /// Reads a number of microseconds. A negative one counts as zero.
    mutating func duration() throws(MalformedAnswer) -> Duration { .microseconds(max(0, try number() as Int64)) }

    /// Reads the number of waiters ahead, and the holders.
    mutating func contention() throws(MalformedAnswer) -> Contention {
        let ahead: Int32 = try number()
        return Contention(holders: try participants().map(\.holder), ahead: Int(ahead))
    }

    /// Reads the answer to a heartbeat, up to and including the word `seen`: the time until the first waiter has to
    /// check again, then for each waiter the number ahead of it, or `=TOKEN` if it was granted the lock.
    mutating func heartbeat() throws(MalformedAnswer) -> HeartbeatAnswer {
        let blocker = Blocker(handsOver: true, remaining: try duration(), holders: [])
        var places: [HeartbeatAnswer.Place] = []
        while !isEmpty {
            guard places.count < Self.maximumCount else { throw MalformedAnswer() }
            let word = try next()
            if word == "seen" { break }
            var value = WordReader(word.drop { $0 == "=" })
            places.append(
                try word.first == "=" ? .granted(value.token()) : .queued(ahead: Int(value.number() as Int32))
            )
        }
        return HeartbeatAnswer(blocker: blocker, places: places)
    }

    /// Reads the end of the answer to a heartbeat: the longest lease, and the last token if the request has asked for
    /// it.
    mutating func seenHolders() throws(MalformedAnswer) -> SeenHolders {
        let lease = try duration()
        return SeenHolders(longestLease: lease, token: isEmpty ? nil : try token())
    }

    /// Reads the end of the answer to a watch: the mark that changes when the tables are replaced. A plain
    /// status has none.
    mutating func seenTables() throws(MalformedAnswer) -> Int64? {
        guard !isEmpty, try next() == "seen" else { return nil }
        return try number() as Int64
    }

    /// Reads claims, up to the first word without a comma.
    mutating func participants() throws(MalformedAnswer) -> [LockStatus.Participant] {
        var participants: [LockStatus.Participant] = []
        while word?.contains(UInt8(ascii: ",")) == true {
            guard participants.count < Self.maximumCount else { throw MalformedAnswer() }
            var fields = WordReader(try next(), separator: ",")
            participants.append(try fields.participant())
        }
        return participants
    }

    /// Reads the fields of one claim: owner, mode, token, milliseconds left, held since, host, pid, label, waiting
    /// since, and perhaps the pid of the server process whose guarded transaction keeps the claim.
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

    /// Consumes the next word if it is `-`, which stands for null. Returns whether it was.
    private mutating func skipNull() -> Bool { word?.elementsEqual("-".utf8) == true && (try? next()) != nil }
}

private func required<Value>(_ value: Value?) throws(MalformedAnswer) -> Value {
    guard let value else { throw MalformedAnswer() }
    return value
}
