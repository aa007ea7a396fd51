import DistributedLocks
import Testing

@testable import RedisLocks

@Suite struct RepeatedPasswordTests {
    @Test(arguments: ["ERR bad arguments", "DENIED no"])
    func `A server that repeats HELLO does not bring the password into an error`(_ text: String) throws {
        var configuration = RedisConfiguration()
        configuration.credentials = RedisCredentials(password: "open sesame")
        let handshake = try Handshake(configuration: configuration, purpose: .commands)
        let error = RESPError(text: text + ": 'HELLO' '3' 'AUTH' 'default' 'open sesame'")
        let thrown = #expect(throws: LockError.self) { try handshake.evaluate([.error(error)]) }
        #expect(!"\(String(describing: thrown))".contains("sesame"))
        #expect("\(String(describing: thrown))".contains("refused"))
    }
}
