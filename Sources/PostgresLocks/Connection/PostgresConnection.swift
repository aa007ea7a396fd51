import DequeModule
import DistributedLocks
import NIOCore
import NetworkSupport

/// One connection that speaks PostgreSQL's wire protocol: TLS negotiation, the login, then pipelined statements.
///
/// Replies come in the order of their statements, and each completion is called exactly once: with its reply, or with a
/// failure when the connection ends. Any violation of the protocol ends the connection. Use it only on its event loop.
final class PostgresConnection {
    /// Receives the rows, a ``PostgresError`` or a `RequestFailure`.
    typealias Completion = (Result<ReplyAssembler.Rows, any Error>) -> Void

    /// Whether to ask for TLS, and whether to go on if the server has none.
    enum Encryption {
        case none, optional, required
    }

    private enum Phase {
        case negotiating, loggingIn, ready, ended
    }

    var onLogin: () -> Void = {}
    /// Called once, when the next statement has succeeded.
    var onServed: (() -> Void)?
    var onNotification: (String) -> Void = { _ in }
    /// Called once, before the pending statements fail.
    var onEnd: (ConnectionFailure) -> Void = { _ in }
    /// Whether the server answers, but completes no request. The session sets it, so that other hosts are tried first.
    var hasStalled = false
    private(set) var login: Login
    /// Whether the server has agreed to TLS.
    private(set) var usesTLS = false
    /// Whether the server has refused the login by a rule of its `pg_hba.conf`, or the TLS handshake has failed. A
    /// connection with the opposite choice, with or without TLS, may work then.
    private(set) var isTLSChoiceRefused = false

    private let transport: any Transport
    private let encryption: Encryption
    private var phase: Phase
    private var decoder = BackendDecoder()
    private var replies = ReplyAssembler()
    private var completions: Deque<Completion> = []

    init(on transport: any Transport, _ encryption: Encryption, _ login: Login) {
        (self.transport, self.encryption, self.login) = (transport, encryption, login)
        phase = encryption == .none ? .loggingIn : .negotiating
    }

    func start() {
        if phase != .ended { transport.write(phase == .negotiating ? .sslRequest : login.startupMessage) }
    }

    func send(_ statement: Statement, then completion: @escaping Completion) {
        guard phase == .ready else { return completion(.failure(RequestFailure.notSent("the connection has ended"))) }
        completions.append(completion)
        transport.write(statement.bytes)
    }

    func received(_ bytes: ByteBuffer) {
        do {
            if phase == .negotiating { return try negotiated(bytes) }
            if phase == .loggingIn, usesTLS, login.certificate == nil { login.certificate = transport.peerCertificate }
            if phase != .ended { decoder.append(bytes) }
            while phase != .ended, let message = try decoder.next() { try handle(message) }
        } catch {
            end(error)
        }
    }

    /// Closes the connection, and fails its pending statements as unanswered: they may have been carried out.
    func end(_ cause: ConnectionFailure) {
        guard phase != .ended else { return }
        let wasIdle = phase == .ready && completions.isEmpty
        if usesTLS, login.certificate == nil, cause.kind == .unusable { isTLSChoiceRefused = true }
        phase = .ended
        if wasIdle { transport.write(.terminate) }
        transport.close()
        // An error that the server has sent just before the end explains it best.
        let failure = replies.error.map { ConnectionFailure(.passing, $0.reason()) } ?? cause
        onEnd(failure)
        while let completion = completions.popFirst() {
            completion(.failure(RequestFailure.unanswered(failure.reason)))
        }
    }

    /// Handles the server's one-byte answer to the request for TLS, and starts the login.
    private func negotiated(_ bytes: ByteBuffer) throws(ConnectionFailure) {
        // Further bytes came in plain text, but would pass for encrypted ones (CVE-2021-23222), so they are refused.
        // The text of an error could be forged as well, so it is not shown.
        switch (bytes.readableBytesView.first.map { Unicode.Scalar($0) }, bytes.readableBytes) {
        case ("S", 1):
            try transport.startTLS()
            usesTLS = true
        case ("N", 1):
            guard encryption == .optional else {
                throw ConnectionFailure(.unusable, "it has no TLS, which sslmode requires; set ssl = on there")
            }
        case ("E", _): throw ConnectionFailure(.passing, "it refused the connection before TLS; see its log")
        default: throw .violation("an unexpected answer to the request for TLS")
        }
        phase = .loggingIn
        transport.write(login.startupMessage)
    }

    private func handle(_ message: BackendMessage) throws(ConnectionFailure) {
        guard phase == .ready else {
            if case .error(let error) = message { isTLSChoiceRefused = error.code == "28000" }
            switch try login.received(message) {
            case .wait: break
            case .send(let bytes): transport.write(bytes)
            case .done:
                phase = .ready
                onLogin()
            }
            return
        }
        for event in try replies.received(message) {
            switch event {
            case .notification(let payload): onNotification(payload)
            case .reply(let result):
                guard let completion = completions.popFirst() else { throw .violation("a reply without a request") }
                if case .success = result { onServed.take()?() }
                completion(result.mapError { $0 })
            }
        }
    }
}
