import NIOCore

@testable import ZooKeeperLocks

/// A request as a server reads it.
enum FakeRequest {
    case change(FakeStep, OpCode)
    case multi([FakeStep])
    case exists(path: String, watch: Bool)
    case getData(path: String, watch: Bool)
    case getAccess(path: String)
    case getChildren(path: String, watch: Bool)
    case getChildrenOfAll(paths: [String])
    case getDataOfAll(paths: [String])
    case ping
    case setWatches(since: Int64, WatchPaths)
    case auth(scheme: String, secret: [UInt8])
    case sasl(token: [UInt8])
    case closeSession
    /// Something that servers have, and this one has not.
    case unknown
    /// Whatever it was, it is answered with an error when its turn comes.
    case refused(ServerError)

    /// Whether the leader decides about it.
    var isWrite: Bool {
        switch self {
        case .change, .multi, .closeSession: true
        default: false
        }
    }
}

/// A change as it is asked for.
enum FakeStep {
    case create(path: String, data: [UInt8], access: [AccessRule], flags: Int32, isContainer: Bool)
    case delete(path: String, version: Int32)
    case setData(path: String, data: [UInt8], version: Int32)
    case setAccess(path: String, access: [AccessRule])
    case check(path: String, version: Int32)
}

extension FakeRequest {
    /// Reads what follows the header.
    init(_ type: Int32, _ reader: inout JuteReader) throws(JuteError) {
        guard let code = OpCode(rawValue: type) else {
            self = .unknown
            return
        }
        switch code {
        case .create, .create2, .createContainer, .delete, .setData, .setACL:
            self = .change(try FakeStep(code, &reader), code)
        case .multi: self = .multi(try FakeStep.readAll(&reader))
        case .exists: self = .exists(path: try reader.readText(), watch: try reader.readBool())
        case .getData: self = .getData(path: try reader.readText(), watch: try reader.readBool())
        case .getACL: self = .getAccess(path: try reader.readText())
        case .getChildren: self = .getChildren(path: try reader.readText(), watch: try reader.readBool())
        case .multiRead: self = try Self.multiRead(&reader)
        case .ping: self = .ping
        case .setWatches: self = .setWatches(since: try reader.readLong(), try WatchPaths(&reader))
        case .auth:
            _ = try reader.readInt()
            self = .auth(scheme: try reader.readText(), secret: try reader.readBytes())
        case .sasl: self = .sasl(token: try reader.readBytes())
        case .closeSession: self = .closeSession
        case .check: self = .unknown
        }
    }

    /// Several reads of one kind.
    private static func multiRead(_ reader: inout JuteReader) throws(JuteError) -> FakeRequest {
        var (paths, code) = ([String](), OpCode.getChildren)
        while true {
            let type = try reader.readInt()
            let isDone = try reader.readBool()
            _ = try reader.readInt()
            if isDone { return code == .getData ? .getDataOfAll(paths: paths) : .getChildrenOfAll(paths: paths) }
            if paths.isEmpty, type == OpCode.getData.rawValue { code = .getData }
            guard type == code.rawValue else { throw .badResult(type) }
            paths.append(try reader.readText())
            _ = try reader.readBool()
        }
    }
}

extension FakeStep {
    init(_ code: OpCode, _ reader: inout JuteReader) throws(JuteError) {
        let path = try reader.readText()
        switch code {
        case .delete: self = .delete(path: path, version: try reader.readInt())
        case .check: self = .check(path: path, version: try reader.readInt())
        case .setData: self = .setData(path: path, data: try reader.readBytes(), version: try reader.readInt())
        case .create, .create2, .createContainer:
            let data = try reader.readBytes()
            let access = try AccessRule.readList(from: &reader)
            let flags = try reader.readInt()
            self = .create(path: path, data: data, access: access, flags: flags, isContainer: code == .createContainer)
        case .setACL:
            self = .setAccess(path: path, access: try AccessRule.readList(from: &reader))
            _ = try reader.readInt()
        default: throw .truncated
        }
    }

    /// The steps of a transaction.
    static func readAll(_ reader: inout JuteReader) throws(JuteError) -> [FakeStep] {
        var steps: [FakeStep] = []
        while true {
            let type = try reader.readInt()
            let isDone = try reader.readBool()
            _ = try reader.readInt()
            if isDone { return steps }
            guard let code = OpCode(rawValue: type) else { throw .badResult(type) }
            steps.append(try FakeStep(code, &reader))
        }
    }

    /// The type of its result within a transaction.
    var code: OpCode {
        switch self {
        case .create(_, _, _, _, isContainer: true): .createContainer
        case .create: .create
        case .delete: .delete
        case .setData: .setData
        case .setAccess: .setACL
        case .check: .check
        }
    }
}

extension WatchPaths {
    /// Reads three lists.
    fileprivate init(_ reader: inout JuteReader) throws(JuteError) {
        self.init()
        data = try Self.paths(&reader)
        exists = try Self.paths(&reader)
        children = try Self.paths(&reader)
    }

    private static func paths(_ reader: inout JuteReader) throws(JuteError) -> [String] {
        try reader.readVector(smallest: 4) { (reader) throws(JuteError) in try reader.readText() }
    }
}
