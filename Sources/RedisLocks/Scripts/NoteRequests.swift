import DistributedLocks
import NetworkSupport

/// Reads the note beside a lock, and the time of the server.
struct NoteRequest: RoutedRequest {
    let keys: LockKeys
    var script: Script { .note }
    var options: RequestOptions { .repeatable }

    func write(to call: inout ScriptCall) { call.keys.append(.note, of: keys) }

    func read(_ reply: RESPValue) -> LockNote? {
        guard let fields = reply.elements, fields.count == 3, let note = KeyBytes(fields[2])?.bytes,
            let seconds = fields[0].number, let microseconds = fields[1].number, (0..<1_000_000).contains(microseconds)
        else { return nil }
        let (whole, isTooLong) = seconds.multipliedReportingOverflow(by: 1_000_000)
        return isTooLong ? nil : LockNote(bytes: note, storeTime: UnixTime(microseconds: whole &+ microseconds))
    }
}

/// Replaces the note beside a lock if the owner holds the lock, and answers whether it does. An empty note is none.
struct WriteNoteRequest: RoutedRequest {
    let note: [UInt8]
    let owner: OwnerID
    let keys: LockKeys
    /// `nil` for no expiry.
    let keptFor: Duration?
    var script: Script { .writeNote }
    var options: RequestOptions { .repeatable }

    func write(to call: inout ScriptCall) {
        call.keys.append(keys.lock)
        call.keys.append(.note, of: keys)
        call.arguments.append(owner)
        call.arguments.append(note)
        call.arguments.append(keptFor.map { max(1, $0.expiryMilliseconds) } ?? 0)
    }

    func read(_ reply: RESPValue) -> Bool? { reply.number.map { $0 == 1 } }
}
