/// The numbers of the requests (`ZooDefs.OpCode`).
enum OpCode: Int32, Sendable {
    case create = 1
    case delete = 2
    case exists = 3
    case getData = 4
    case setData = 5
    case getACL = 6
    case setACL = 7
    case getChildren = 8
    case ping = 11
    case check = 13
    case multi = 14
    case create2 = 15
    case createContainer = 19
    case multiRead = 22
    case auth = 100
    case setWatches = 101
    case sasl = 102
    case closeSession = -11
}
