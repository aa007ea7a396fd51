import DequeModule
import DistributedLocks
import NIOCore
import NetworkSupport

extension SessionMachine {
    /// A connection is open.
    mutating func opened(_ number: Int, at now: Instant) -> [Effect] {
        guard number == connection, case .connecting = phase else { return [.disconnect(connection: number)] }
        phase = .handshaking(sent: now, until: now.advanced(by: options.attemptTimeout))
        firstHandshake = firstHandshake ?? now
        let isGivenUp = session?.isGivenUp ?? false
        let request = ConnectRequest(
            lastZxid: isGivenUp ? 0 : lastZxid,
            timeout: Int32(min(options.timeout / .milliseconds(1), Double(Int32.max))),
            sessionID: session?.id ?? 0,
            password: session?.password ?? [UInt8](repeating: 0, count: ConnectRequest.passwordLength)
        )
        return [.write(Self.bytes { request.write(into: &$0) })]
    }

    /// A connection has ended, or could not be opened.
    ///
    /// - Parameters:
    ///   - number: Which one.
    ///   - reason: Why, for people.
    ///   - isReset: Whether the server has reset it, as it does with connections that exceed its limit.
    ///   - now: The present.
    /// - Returns: What has to be done.
    mutating func ended(_ number: Int, _ reason: String, isReset: Bool = false, at now: Instant) -> [Effect] {
        guard number == connection else { return [] }
        switch phase {
        case .idle, .connecting, .closed: return []
        case .handshaking:
            let hint =
                isReset
                ? "it may take no more connections from this address (maxClientCnxns)"
                : "it may have no quorum, still be starting, require TLS, or lack transactions seen before"
            var failure = ConnectionFailure(.passing, "\(reason), before it had answered: \(hint)")
            failure.isFull = isReset
            return attemptFailed(failure)
        case .authenticating: return attemptFailed(ConnectionFailure(.passing, "\(reason), during the SASL login"))
        case .attached: return detach(reason)
        // Only a server can say whether the session has ended.
        case .ending: return attemptFailed(ConnectionFailure(.passing, reason))
        }
    }

    /// The connection has been closed on this side, since its server has not answered the handshake and the next server
    /// is to be asked.
    ///
    /// A server that is only slow may still act on the handshake. A new session that it makes is never used, and
    /// expires by itself. The session that goes on may move to that server and away from its present connection:
    /// servers refuse what comes there from then on (`sessionMoved`), and the next handshake takes the session back.
    /// Deadlines count from the first handshake anyway.
    mutating func abandoned(_ number: Int) -> [Effect] {
        guard number == connection, case .handshaking = phase else { return [] }
        return connect()
    }

    /// A frame has arrived.
    mutating func received(_ frame: ByteBuffer, on number: Int, at now: Instant) -> [Effect] {
        guard number == connection else { return [] }
        do {
            switch phase {
            case .handshaking(let sent, _): return greeted(try ConnectResponse(frame), to: sent, at: now)
            case .authenticating(let pending, _): return try loginAnswered(pending, frame, at: now)
            case .attached: return try arrived(frame, at: now)
            case .ending(let xid, _):
                var reader = JuteReader(frame)
                return try ReplyHeader(from: &reader).xid == xid ? disconnected() + sessionEnded() : []
            case .idle, .connecting, .closed: return []
            }
        } catch {
            return protocolError("\(error)", on: number, at: now)
        }
    }

    /// A part of a frame has arrived: a long answer is on its way.
    mutating func receiving(on number: Int, at now: Instant) {
        if number == connection, case .attached = phase { attachment.lastHeard = now }
    }

    /// The stream of bytes cannot be understood.
    mutating func protocolError(_ reason: String, on number: Int, at now: Instant) -> [Effect] {
        guard number == connection else { return [] }
        let text = "the server sent something that is not the protocol of ZooKeeper: \(reason)"
        switch phase {
        case .idle, .connecting, .closed: return []
        case .attached: return disconnected() + detach(text)
        // Whatever answers a handshake like that is no ZooKeeper.
        case .handshaking: return disconnected() + attemptFailed(ConnectionFailure(.unusable, text))
        case .authenticating, .ending: return disconnected() + attemptFailed(ConnectionFailure(.passing, text))
        }
    }

    /// A frame is longer than allowed. What was asked for has no other answer, so that it is not asked for again.
    mutating func overlong(_ reason: String, on number: Int, at now: Instant) -> [Effect] {
        guard number == connection, let asked = attachment.pending.first, !asked.submission.operation.isWrite
        else { return protocolError(reason, on: number, at: now) }
        attachment.pending.removeFirst()
        let failure = RequestFailure.refused(
            "the answer is too long: \(reason); raise ZooKeeperLimits.frameLength, or have fewer claims of one name"
        )
        return [.failed(asked.submission.request, failure)] + disconnected()
            + detach("an answer was too long: \(reason)")
    }
}

extension SessionMachine {
    /// The server has answered the handshake that was sent at `handshake`.
    private mutating func greeted(_ response: ConnectResponse, to handshake: Instant, at now: Instant) -> [Effect] {
        guard !response.isReadOnly else {
            // The leader has not been asked.
            return disconnected()
                + attemptFailed(ConnectionFailure(.passing, "the server has no quorum and is read-only"))
        }
        let first = firstHandshake.take() ?? now
        if response.isExpired { return disconnected() + sessionExpired() }
        var effects: [Effect] = []
        let isNew = session?.id != response.sessionID
        // An earlier unanswered request for a new session asked for a different session, so only this handshake counts.
        let sent = session == nil ? handshake : first
        // Some servers that only look like ZooKeeper give a session another number without saying that the old one has
        // expired.
        if let session, isNew, !session.isGivenUp { effects += forgetSession(session.id) }
        if let session, !isNew, session.isGivenUp { return logIn(after: handshake, at: now) }
        let timeout = Duration.milliseconds(Int64(response.timeout))
        // A new leader begins with what was granted at first.
        let shortest = isNew ? timeout : min(timeout, session?.times.timeout ?? timeout)
        session = Session(id: response.sessionID, password: response.password, times: SessionTimes(timeout: shortest))
        let earlier = isNew ? nil : proof
        proof = SessionProof(timeout: shortest, handshakeSent: sent, answered: now, after: earlier)
        // For an existing session only a login counts as contact, so that one whose logins fail is given up.
        if isNew { lastContact = handshake }
        return effects + logIn(after: handshake, at: now)
    }

    /// Sends the credentials, sets the watches again, and lets requests through.
    mutating func attach(at now: Instant) -> [Effect] {
        phase = .attached
        attachment.lastSent = now
        var bytes = digestFrame ?? ByteBuffer()
        if options.digest != nil { attachment.unprovedSince = now }
        attachment.unsetPortions = setWatchesAgain(&bytes)
        return (bytes.readableBytes > 0 ? [.write(bytes)] : []) + (options.digest == nil ? announce() : [])
    }

    /// The session is announced only once the credentials are accepted: a user whose credentials are refused learns of
    /// the refusal, instead of losing requests.
    private func announce() -> [Effect] {
        session.map { [.attached(SessionInfo(id: $0.id, timeout: $0.times.timeout))] } ?? []
    }

    /// Writes the requests that set all watches again.
    ///
    /// - Returns: How many requests the server has to answer.
    private mutating func setWatchesAgain(_ bytes: inout ByteBuffer) -> Int {
        let portions = watches.paths(portion: Self.watchPortion)
        // If the last portion is not sent this time, the next connection has to begin as early as this one.
        let since = watchesSince ?? lastZxid
        watchesSince = portions.isEmpty ? nil : since
        for paths in portions {
            ControlFrame.setWatches(since: since, paths).write(below: options.chroot, into: &bytes)
        }
        return portions.count
    }

    /// A server has said that the session has expired.
    private mutating func sessionExpired() -> [Effect] {
        guard let old = session else {
            return attemptFailed(ConnectionFailure(.passing, "the server grants no session"))
        }
        let effects = old.isGivenUp ? [] : forgetSession(old.id)
        return effects + sessionEnded()
    }
}

extension SessionMachine {
    private mutating func arrived(_ frame: ByteBuffer, at now: Instant) throws(JuteError) -> [Effect] {
        var reader = JuteReader(frame)
        let header = try ReplyHeader(from: &reader)
        // Events have had the number of their transaction since 3.9. Others of the same transaction may still be on
        // their way, and would be missing on the next connection if that transaction counted as seen.
        if header.zxid > 0, header.xid != Xid.event { lastZxid = max(lastZxid, header.zxid) }
        switch header.xid {
        case Xid.event:
            return try WatchEvent.read(from: &reader).map { fired($0) } ?? []
        case Xid.ping:
            if let sent = attachment.pings.popFirst() { touched(sent, at: now) }
            return []
        case Xid.auth:
            guard header.error != .ok else { return attachment.unprovedSince.take() == nil ? [] : announce() }
            let denied = ConnectionFailure(.denied, "it does not accept the credentials: \(header.error)")
            return disconnected() + detach("the credentials were not accepted", denied: denied)
        case Xid.setWatches:
            guard header.error != .ok else { return watchesSet() }
            return disconnected() + detach("watches could not be set again: \(header.error)")
        default: return try answered(header, &reader, at: now)
        }
    }

    /// A watch has fired, or the server has found its node deleted when it was to set the watch.
    private mutating func fired(_ event: WatchEvent) -> [Effect] {
        var event = event
        event.path = options.chroot.stripped(event.path)
        return watches.fired(event).map { watcher in
            event.isBelated = watchesSince != nil || attachment.settingWatchers.contains(watcher)
            return .notify(watcher, event)
        }
    }

    /// The server has set one portion of the watches again.
    private mutating func watchesSet() -> [Effect] {
        attachment.unsetPortions -= 1
        if attachment.unsetPortions == 0 { watchesSince = nil }
        return []
    }

    private mutating func answered(
        _ header: ReplyHeader,
        _ reader: inout JuteReader,
        at now: Instant
    ) throws(JuteError) -> [Effect] {
        guard let pending = attachment.pending.first, pending.xid == header.xid else {
            return protocolError("an answer to a request that is not in turn", on: connection, at: now)
        }
        let submission = pending.submission
        let result: Result<Reply, ServerError> =
            header.error.endsConnection
            ? .failure(header.error) : try Self.result(of: submission.operation, header, &reader, pending.chroot)
        attachment.pending.removeFirst()
        attachment.lastHeard = now
        if let watcher = submission.watcher { attachment.settingWatchers.remove(watcher) }
        if let error = result.connectionEnd {
            return [turnedAway(pending, error)] + disconnected() + detach("\(error)")
        }
        touched(pending.sent, at: now)
        if submission.operation.isWrite, header.error.comesFromLeader { proof?.confirmed(sent: pending.sent, at: now) }
        if let watcher = submission.watcher { watch(submission.operation, result, watcher) }
        let answer = Answer(result: result, sessionID: session?.id ?? 0)
        return [.answered(submission.request, answer)]
    }

    /// The outcome of a request that has ended the connection: it is sent again, unless the server refuses the
    /// identity.
    private func turnedAway(_ pending: Attachment<Request, Watcher>.Pending, _ error: ServerError) -> Effect {
        let request = pending.submission.request
        guard error.isDenial else { return .failed(request, .notSent("\(error)")) }
        return .answered(request, Answer(result: .failure(error), sessionID: session?.id ?? 0))
    }

    private static func result(
        of operation: Operation,
        _ header: ReplyHeader,
        _ reader: inout JuteReader,
        _ chroot: Chroot
    ) throws(JuteError) -> Result<Reply, ServerError> {
        guard header.error == .ok else { return .failure(header.error) }
        return .success(try Reply(to: operation, from: &reader, below: chroot))
    }

    private mutating func touched(_ sent: Instant, at now: Instant) {
        lastContact = max(lastContact, sent)
        proof?.answered(sent: sent, at: now)
    }

    /// The server has set a watch, if there was something to watch.
    private mutating func watch(_ operation: Operation, _ result: Result<Reply, ServerError>, _ watcher: Watcher) {
        switch (operation, result) {
        case (.getData(let path, true), .success), (.exists(let path, true), .success):
            watches.add(watcher, .data, at: path)
        case (.exists(let path, true), .failure(.noNode)): watches.add(watcher, .existence, at: path)
        case (.getChildren(let path, true), .success): watches.add(watcher, .children, at: path)
        // These count from the moment at which they are asked for.
        case (.watch(let paths), .failure): forget(watcher, at: paths)
        default: break
        }
    }
}

extension Result<Reply, ServerError> {
    /// The error that says that the session has ended or moved; `nil` if there is none.
    ///
    /// The leader lets transactions of a session pass that it is about to end, and says so in each of their steps only.
    fileprivate var connectionEnd: ServerError? {
        switch self {
        case .failure(let error): error.endsConnection ? error : nil
        case .success(.results(let results)): results.lazy.compactMap(\.error).first(where: \.endsConnection)
        case .success: nil
        }
    }
}
