import NIOCore
import NetworkSupport

/// What has to be done after an event of a ``SessionMachine``.
enum SessionEffect<Request: Sendable, Watcher: Hashable & Sendable>: Sendable {
    /// Bring a connection to any server, however long that takes, and say so with ``SessionMachine/opened(_:at:)``.
    case connect(connection: Int)
    /// Bring another connection to the server that has just answered.
    case reconnect(connection: Int)
    /// Send bytes on the open connection.
    case write(ByteBuffer)
    /// Close the connection with this number.
    case disconnect(connection: Int)
    /// A request has been answered.
    case answered(Request, Answer)
    /// A request will not be answered.
    case failed(Request, RequestFailure)
    /// A watch has fired; `nil` if the session has expired, and the watch with it.
    case notify(Watcher, WatchEvent?)
    /// There is a connection (again).
    case attached(SessionInfo)
    /// The connection has ended; why.
    case detached(String)
    /// A session has expired: its ephemeral nodes are gone, or will be as soon as servers can be reached.
    case expired(sessionID: Int64)
    /// The handshake, or what follows it, has failed on the connection that was opened last.
    case attemptFailed(ConnectionFailure)
    /// The session was ended for its user, or could not be ended in time; no effect follows.
    case closed
}

/// What is to be known of a session that has a connection.
struct SessionInfo: Hashable, Sendable {
    /// Its number.
    let id: Int64
    /// After how long without a sign of life the servers end it.
    let timeout: Duration
}
