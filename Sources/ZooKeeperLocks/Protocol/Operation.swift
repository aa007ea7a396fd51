import NIOCore

/// What a client can ask for. Paths are those that the user of the client knows, below its chroot.
enum Operation: Hashable, Sendable {
    /// Makes a node. The answer is ``Reply/created(path:_:)``.
    case create(path: String, data: [UInt8] = [], access: [AccessRule] = [.open], mode: CreateMode)
    /// Deletes a node without children; −1 stands for any version.
    case delete(path: String, version: Int32 = -1)
    /// What is known of a node. A watch fires when it is made, changed or deleted.
    case exists(path: String, watch: Bool = false)
    /// The data of a node. A watch, which is set only if there is such a node, fires when it is changed or deleted.
    case getData(path: String, watch: Bool = false)
    /// Changes the data of a node.
    case setData(path: String, data: [UInt8], version: Int32 = -1)
    /// The rights to a node. Without the permission `admin`, the hashes of passwords are masked.
    case getAccess(path: String)
    /// Sets the rights to a node, which fires no watch.
    case setAccess(path: String, access: [AccessRule])
    /// The names of the nodes below a node. A watch fires when one comes or goes, or the node itself is deleted.
    case getChildren(path: String, watch: Bool = false)
    /// Sets watches on the data of several nodes in one request, and reads nothing. The watch of a node that does not
    /// exist fires at once: it was deleted. Servers from 3.8.4 and 3.9.2 on keep back the events of nodes that the
    /// client may not read.
    case watch(paths: [String])
    /// The names of the nodes below each of several nodes, in one answer. Servers have this since 3.6.
    case getChildrenOfAll(paths: [String])
    /// The data of each of several nodes, in one answer. Servers have this since 3.6.
    case getDataOfAll(paths: [String])
    /// All of them, or none.
    case multi([MultiOperation])
    /// Ends the session, and deletes the nodes that go with it.
    case closeSession
}

/// One step of a ``Operation/multi(_:)``.
enum MultiOperation: Hashable, Sendable {
    case create(path: String, data: [UInt8] = [], access: [AccessRule] = [.open], mode: CreateMode)
    case delete(path: String, version: Int32 = -1)
    case setData(path: String, data: [UInt8], version: Int32 = -1)
    /// Fails unless there is such a node, of this version.
    case check(path: String, version: Int32 = -1)
}

extension Operation {
    /// The number of the request.
    var code: OpCode {
        switch self {
        case .create(_, _, _, .container): .createContainer
        case .create: .create2
        case .delete: .delete
        case .exists: .exists
        case .getData: .getData
        case .setData: .setData
        case .getAccess: .getACL
        case .setAccess: .setACL
        case .getChildren: .getChildren
        case .watch: .setWatches
        case .getChildrenOfAll, .getDataOfAll: .multiRead
        case .multi: .multi
        case .closeSession: .closeSession
        }
    }

    /// Whether it goes through the leader as a transaction, which checks the session.
    var isWrite: Bool {
        switch self {
        case .create, .delete, .setData, .setAccess, .multi, .closeSession: true
        case .exists, .getData, .getAccess, .getChildren, .watch, .getChildrenOfAll, .getDataOfAll: false
        }
    }

    /// The nodes that it sets a watch on.
    var watchedPaths: [String] {
        switch self {
        case .exists(let path, true), .getData(let path, true), .getChildren(let path, true): [path]
        case .watch(let paths): paths
        default: []
        }
    }

    /// Writes the whole frame.
    ///
    /// - Parameters:
    ///   - xid: The number of the request.
    ///   - chroot: What comes before every path.
    ///   - bytes: Where to.
    func write(xid: Int32, below chroot: Chroot, into bytes: inout ByteBuffer) {
        bytes.writeFrame { bytes in
            bytes.writeJute(xid)
            bytes.writeJute(code.rawValue)
            writeBody(below: chroot, into: &bytes)
        }
    }

    private func writeBody(below chroot: Chroot, into bytes: inout ByteBuffer) {
        switch self {
        case .create(let path, let data, let access, let mode):
            bytes.writeJute(chroot.full(path))
            bytes.writeJute(data)
            bytes.writeJute(access) { rule, bytes in rule.write(into: &bytes) }
            bytes.writeJute(mode.rawValue)
        case .delete(let path, let version):
            bytes.writeJute(chroot.full(path))
            bytes.writeJute(version)
        case .exists(let path, let watch), .getData(let path, let watch), .getChildren(let path, let watch):
            bytes.writeJute(chroot.full(path))
            bytes.writeJute(watch)
        case .setData(let path, let data, let version):
            bytes.writeJute(chroot.full(path))
            bytes.writeJute(data)
            bytes.writeJute(version)
        case .getAccess(let path):
            bytes.writeJute(chroot.full(path))
        case .setAccess(let path, let access):
            bytes.writeJute(chroot.full(path))
            bytes.writeJute(access) { rule, bytes in rule.write(into: &bytes) }
            bytes.writeJute(Int32(-1))
        case .watch(let paths):
            // No transaction is later: so there are no events of nodes that exist.
            bytes.writeJute(Int64.max)
            WatchPaths(data: paths).write(below: chroot, into: &bytes)
        case .getChildrenOfAll(let paths), .getDataOfAll(let paths):
            let step: OpCode = if case .getDataOfAll = self { .getData } else { .getChildren }
            for path in paths {
                bytes.writeMultiHeader(type: step.rawValue, isDone: false)
                bytes.writeJute(chroot.full(path))
                bytes.writeJute(false)
            }
            bytes.writeMultiHeader(type: -1, isDone: true)
        case .multi(let operations):
            for operation in operations {
                let (code, body) = operation.record
                bytes.writeMultiHeader(type: code.rawValue, isDone: false)
                body.writeBody(below: chroot, into: &bytes)
            }
            bytes.writeMultiHeader(type: -1, isDone: true)
        case .closeSession:
            break
        }
    }
}

extension MultiOperation {
    /// The number of the step, and a request with the same fields.
    ///
    /// Within a transaction, what makes a node is answered with its path alone: the longer form had no complete answer
    /// there before https://issues.apache.org/jira/browse/ZOOKEEPER-4026.
    fileprivate var record: (code: OpCode, body: Operation) {
        switch self {
        case .create(let path, let data, let access, let mode):
            (
                mode == .container ? .createContainer : .create,
                .create(path: path, data: data, access: access, mode: mode)
            )
        case .delete(let path, let version): (.delete, .delete(path: path, version: version))
        case .setData(let path, let data, let version): (.setData, .setData(path: path, data: data, version: version))
        case .check(let path, let version): (.check, .delete(path: path, version: version))
        }
    }
}

extension ByteBuffer {
    fileprivate mutating func writeMultiHeader(type: Int32, isDone: Bool) {
        writeJute(type)
        writeJute(isDone)
        writeJute(Int32(-1))
    }
}
