import NIOCore

/// Frames that no user has asked for: most have numbers of their own.
enum ControlFrame: Hashable, Sendable {
    /// Keeps the session alive.
    case ping
    /// Proves the identity of the client: `digest` and `user:password`, for example.
    case auth(scheme: String, secret: [UInt8])
    /// One step of a SASL login. It has the number of an ordinary request.
    case sasl(xid: Int32, token: [UInt8])
    /// Sets watches again on a new connection. Events since `zxid` come at once.
    case setWatches(since: Int64, WatchPaths)

    /// Writes the whole frame.
    func write(below chroot: Chroot, into bytes: inout ByteBuffer) {
        bytes.writeFrame { bytes in
            switch self {
            case .ping:
                bytes.writeJute(Xid.ping)
                bytes.writeJute(OpCode.ping.rawValue)
            case .auth(let scheme, let secret):
                bytes.writeJute(Xid.auth)
                bytes.writeJute(OpCode.auth.rawValue)
                bytes.writeJute(Int32(0))
                bytes.writeJute(scheme)
                bytes.writeJute(secret)
            case .sasl(let xid, let token):
                bytes.writeJute(xid)
                bytes.writeJute(OpCode.sasl.rawValue)
                bytes.writeJute(token)
            case .setWatches(let zxid, let paths):
                bytes.writeJute(Xid.setWatches)
                bytes.writeJute(OpCode.setWatches.rawValue)
                bytes.writeJute(zxid)
                paths.write(below: chroot, into: &bytes)
            }
        }
    }
}

/// The paths on which watches are set together.
struct WatchPaths: Hashable, Sendable {
    var data: [String] = []
    var exists: [String] = []
    var children: [String] = []

    /// Whether there are none.
    var isEmpty: Bool { data.isEmpty && exists.isEmpty && children.isEmpty }

    /// Writes the lists.
    func write(below chroot: Chroot, into bytes: inout ByteBuffer) {
        for paths in [data, exists, children] {
            bytes.writeJute(paths) { path, bytes in bytes.writeJute(chroot.full(path)) }
        }
    }
}
