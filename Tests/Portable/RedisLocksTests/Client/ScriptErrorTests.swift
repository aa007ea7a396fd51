import DistributedLocks
import Testing

@testable import RedisLocks

/// Redis 6.2 wraps the errors of the commands in a script; later servers pass them on.
@Suite struct ScriptErrorTests {
    private static let wrapped = "ERR Error running script (call to f_4f3fa72c): @user_script:13: @user_script: 13: "

    @Test func `An error inside a script shows that the server has become a replica`() {
        let error = RESPError(text: Self.wrapped + "-READONLY You can't write against a read only replica.")
        #expect(!error.isReadOnly && error.insideScript.isReadOnly)
        #expect(error.insideScript.message == "You can't write against a read only replica.")
    }

    @Test(
        arguments: [
            ("-OOM command not allowed when used memory > 'maxmemory'.", "out of memory"),
            ("-MISCONF Redis is configured to save RDB snapshots", "cannot save"),
            ("The user executing the script can't run this command or subcommand", "ACL rules"),
        ]
    )
    func `Other errors inside a script keep their kinds`(_ text: String, _ advice: String) {
        let error = RESPError(text: Self.wrapped + text).insideScript.lockError(store: "s", doing: "a script")
        #expect("\(error)".contains(advice), "\(error)")
    }

    @Test func `An error outside a script stays as it is`() {
        for text in ["READONLY x: -y", "ERR something: -else", Self.wrapped + "attempt to compare nil with number"] {
            #expect(RESPError(text: text).insideScript == RESPError(text: text))
        }
    }
}
