import NIOCore

@testable import ZooKeeperLocks

extension FakeZooKeeper {
    /// The last transaction that the server of a connection has carried out.
    func zxid(_ connection: Int) -> Int64 {
        connections[connection].map { servers[$0.server].tree.zxid } ?? 0
    }

    /// Answers what is first in the queue, as long as it has nothing to wait for.
    func drain(_ connection: Int) {
        finishHandshake(connection)
        while let state = connections[connection], state.handshake == nil, let first = state.pending.first {
            switch first.wait {
            case .write, .leader: return
            case .turn: break
            }
            connections[connection]?.pending.removeFirst()
            answer(first.request, first.xid, connection, state.server)
        }
        guard let state = connections[connection], state.handshake == nil, state.pending.isEmpty,
            state.unsentHandshake == nil
        else { return }
        waiting.remove(connection)
    }

    /// The replica has carried out the write that is first in the queue.
    func finish(_ connection: Int, _ result: FakeResult) {
        drain(connection)
        guard let state = connections[connection], let first = state.pending.first,
            case .write(servers[state.server].applied) = first.wait
        else { return }
        connections[connection]?.pending.removeFirst()
        answer(first.request, first.xid, result, connection)
        drain(connection)
    }

    private func answer(_ request: FakeRequest, _ xid: Int32, _ result: FakeResult, _ connection: Int) {
        if case .failed(let error) = result {
            // The client gets no answer: the connection ends.
            if error == .sessionMoved { return close(connection) }
            return reply(xid, zxid(connection), error, connection)
        }
        reply(xid, zxid(connection), .ok, connection) { bytes in
            switch request {
            case .change(_, let code): bytes.writeResult(result, hasStat: code != .create)
            case .multi: bytes.writeResult(result, hasStat: true)
            default: break
            }
        }
        if case .closeSession = request { close(connection) }
    }

    /// Answers a read.
    private func answer(_ request: FakeRequest, _ xid: Int32, _ connection: Int, _ server: Int) {
        let zxid = servers[server].tree.zxid
        switch request {
        case .ping: reply(Xid.ping, zxid, .ok, connection)
        case .exists(let path, let watch):
            if watch { servers[server].dataWatches.add(path, connection) }
            answer(path, nil, xid, connection, server) { $0.clientStat.write(into: &$1) }
        case .getData(let path, let watch):
            let found = answer(path, .read, xid, connection, server) { node, bytes in
                bytes.writeJute(node.data)
                node.clientStat.write(into: &bytes)
            }
            if found && watch { servers[server].dataWatches.add(path, connection) }
        case .getAccess(let path):
            answer(path, .read, xid, connection, server) { node, bytes in
                bytes.writeJute(node.access) { rule, bytes in rule.write(into: &bytes) }
                node.clientStat.write(into: &bytes)
            }
        case .getChildren(let path, let watch):
            let found = answer(path, .read, xid, connection, server) { node, bytes in
                bytes.writeJute(listed(node.scrambledChildren, of: path, server)) { $1.writeJute($0) }
            }
            if found && watch { servers[server].childWatches.add(path, connection) }
        case .getChildrenOfAll(let paths), .getDataOfAll(let paths):
            let step: OpCode = if case .getDataOfAll = request { .getData } else { .getChildren }
            reply(xid, zxid, .ok, connection) { bytes in
                for path in paths { write(step, of: path, connection, server, into: &bytes) }
                bytes.writeMultiHeader(-1, true, -1)
            }
        case .setWatches(let since, let paths):
            setWatches(since: since, paths, connection, server)
            reply(xid, zxid, .ok, connection)
        case .refused(let error): reply(xid, zxid, error, connection)
        case .multi(let steps): answer(request, xid, look(steps, connection, server), connection)
        case .change, .auth, .sasl, .closeSession, .unknown: break
        }
    }

    /// Answers with something of a node.
    @discardableResult
    private func answer(
        _ path: String,
        _ permission: AccessRule.Permissions?,
        _ xid: Int32,
        _ connection: Int,
        _ server: Int,
        _ body: (FakeNode, inout ByteBuffer) -> Void
    ) -> Bool {
        let zxid = servers[server].tree.zxid
        guard let node = servers[server].tree.node(path) else {
            reply(xid, zxid, path.utf8.contains(0) ? .badArguments : .noNode, connection)
            return false
        }
        if let permission,
            !FakeIdentity.allows(node.access, permission, connections[connection]?.identities ?? [])
        {
            reply(xid, zxid, .noAuth, connection)
            return false
        }
        reply(xid, zxid, .ok, connection) { body(node, &$0) }
        return true
    }

    private func write(_ step: OpCode, of path: String, _ connection: Int, _ server: Int, into bytes: inout ByteBuffer)
    {
        let identities = connections[connection]?.identities ?? []
        guard let node = servers[server].tree.node(path), FakeIdentity.allows(node.access, .read, identities) else {
            let error: ServerError = servers[server].tree.node(path) == nil ? .noNode : .noAuth
            bytes.writeMultiHeader(-1, false, error.rawValue)
            return bytes.writeJute(error.rawValue)
        }
        bytes.writeMultiHeader(step.rawValue, false, 0)
        guard step == .getChildren else {
            bytes.writeJute(node.data)
            return node.clientStat.write(into: &bytes)
        }
        bytes.writeJute(listed(node.scrambledChildren, of: path, server)) { $1.writeJute($0) }
    }

    /// Sends an answer; nothing follows an error.
    func reply(
        _ xid: Int32,
        _ zxid: Int64,
        _ error: ServerError,
        _ connection: Int,
        _ body: (inout ByteBuffer) -> Void = { _ in }
    ) {
        var bytes = ByteBuffer()
        bytes.writeFrame { bytes in
            bytes.writeHeader(xid, zxid, error)
            if error == .ok { body(&bytes) }
        }
        send(bytes, connection)
        if connections[connection]?.lastRequest == xid { close(connection) }
    }
}

extension ByteBuffer {
    mutating func writeHeader(_ xid: Int32, _ zxid: Int64, _ error: ServerError) {
        writeJute(xid)
        writeJute(zxid)
        writeJute(error.rawValue)
    }

    fileprivate mutating func writeResult(_ result: FakeResult, hasStat: Bool) {
        switch result {
        case .created(let path, let stat):
            writeJute(path)
            if hasStat { stat.write(into: &self) }
        case .stat(let stat): stat.write(into: &self)
        case .done: break
        case .failed(let error): writeJute(error.rawValue)
        case .multi(let parts):
            for (code, part) in parts { writePart(code, part) }
            writeMultiHeader(-1, true, -1)
        }
    }

    private mutating func writePart(_ code: OpCode, _ result: FakeResult) {
        if case .failed(let error) = result {
            writeMultiHeader(-1, false, error.rawValue)
        } else {
            writeMultiHeader(code.rawValue, false, 0)
        }
        writeResult(result, hasStat: code != .create)
    }

    fileprivate mutating func writeMultiHeader(_ type: Int32, _ isDone: Bool, _ error: Int32) {
        writeJute(type)
        writeJute(isDone)
        writeJute(error)
    }
}
