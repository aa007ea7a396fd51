import NIOCore

/// What a server answers to an ``Operation`` that it has carried out.
enum Reply: Hashable, Sendable {
    /// A node was made: its path, with the number that the server has added.
    case created(path: String, Stat)
    /// There is nothing to say.
    case done
    /// What is known of a node.
    case stat(Stat)
    /// The data of a node.
    case data([UInt8], Stat)
    /// The rights to a node.
    case access([AccessRule])
    /// The names of the nodes below a node, in no order.
    case children([String])
    /// The same for each of several nodes.
    case childrenOfAll([Result<[String], ServerError>])
    /// ``data(_:_:)`` for each of several nodes.
    case dataOfAll([Result<Reply, ServerError>])
    /// A transaction has happened.
    case results([MultiResult])
}

/// What became of one step of a transaction.
enum MultiResult: Hashable, Sendable {
    case created(path: String)
    case done
    case stat(Stat)
    /// This step failed (or, if it is ``ServerError/runtimeInconsistency``, was not tried), and so the transaction.
    case failed(ServerError)

    /// The error of a step that failed.
    var error: ServerError? { if case .failed(let error) = self { error } else { nil } }
}

extension Reply {
    /// Reads what follows the header.
    ///
    /// - Parameters:
    ///   - operation: What it is the answer to.
    ///   - reader: At the end of the header.
    ///   - chroot: What is taken off paths.
    /// - Throws: ``JuteError``.
    init(to operation: Operation, from reader: inout JuteReader, below chroot: Chroot) throws(JuteError) {
        switch operation {
        case .create(_, _, _, let mode):
            let path = try reader.readText()
            // Containers were answered with the path alone before the longer form was there.
            let stat = mode == .container && reader.remaining == 0 ? Stat() : try Stat(from: &reader)
            self = .created(path: chroot.stripped(path), stat)
        case .exists, .setData, .setAccess:
            self = .stat(try Stat(from: &reader))
        case .getData:
            let data = try reader.readBytes()
            self = .data(data, try Stat(from: &reader))
        case .getAccess:
            self = .access(try AccessRule.readList(from: &reader))
            _ = try Stat(from: &reader)
        case .getChildren:
            self = .children(try reader.readChildren())
        case .getChildrenOfAll(let paths):
            self = .childrenOfAll(
                try reader.readResults(of: paths.count) { (type, reader) throws(JuteError) in
                    switch type {
                    case MultiResult.failureType: .failure(ServerError(rawValue: try reader.readInt()))
                    case OpCode.getChildren.rawValue: .success(try reader.readChildren())
                    default: throw .badResult(type)
                    }
                }
            )
        case .getDataOfAll(let paths):
            self = .dataOfAll(
                try reader.readResults(of: paths.count) { (type, reader) throws(JuteError) in
                    switch type {
                    case MultiResult.failureType: .failure(ServerError(rawValue: try reader.readInt()))
                    case OpCode.getData.rawValue: .success(.data(try reader.readBytes(), try Stat(from: &reader)))
                    default: throw .badResult(type)
                    }
                }
            )
        case .multi(let steps):
            self = .results(
                try reader.readResults(of: steps.count) { (type, reader) throws(JuteError) in
                    try MultiResult(type: type, from: &reader, below: chroot)
                }
            )
        case .delete, .watch, .closeSession:
            self = .done
        }
        try reader.finish()
    }
}

extension JuteReader {
    /// Reads the results of a request with several steps.
    ///
    /// - Parameters:
    ///   - count: How many steps it had.
    ///   - read: Reads what follows the header of a result, which has this type.
    /// - Returns: As many results.
    /// - Throws: ``JuteError``.
    fileprivate mutating func readResults<Result>(
        of count: Int,
        _ read: (Int32, inout JuteReader) throws(JuteError) -> Result
    ) throws(JuteError) -> [Result] {
        var results: [Result] = []
        while true {
            let type = try readInt()
            let isDone = try readBool()
            // The code of a step that failed follows once more.
            _ = try readInt()
            if isDone { break }
            guard results.count < count else { throw .badCount(results.count + 1, of: count) }
            results.append(try read(type, &self))
        }
        guard results.count == count else { throw .badCount(results.count, of: count) }
        return results
    }

    fileprivate mutating func readChildren() throws(JuteError) -> [String] {
        try readVector(smallest: 4) { (reader) throws(JuteError) in try reader.readText() }
    }
}

extension MultiResult {
    /// What the header of a result has for a type, if its step failed.
    fileprivate static let failureType: Int32 = -1

    fileprivate init(type: Int32, from reader: inout JuteReader, below chroot: Chroot) throws(JuteError) {
        if type == Self.failureType {
            self = .failed(ServerError(rawValue: try reader.readInt()))
            return
        }
        switch OpCode(rawValue: type) {
        case .create: self = .created(path: chroot.stripped(try reader.readText()))
        case .create2, .createContainer:
            self = .created(path: chroot.stripped(try reader.readText()))
            _ = try Stat(from: &reader)
        case .setData: self = .stat(try Stat(from: &reader))
        case .delete, .check: self = .done
        default: throw .badResult(type)
        }
    }
}
