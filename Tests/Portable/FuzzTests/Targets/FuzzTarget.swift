/// One reader of bytes of others, with what has to hold for any bytes.
struct FuzzTarget: Sendable {
    /// The name, which is that of the folder of its corpus, too.
    let name: String
    /// Reads bytes.
    ///
    /// - Throws: ``Violation`` if something does not hold.
    let check: @Sendable ([UInt8]) throws -> Void

    /// All targets.
    static let all: [FuzzTarget] = [
        .resp, .redisReplies, .replyQueue, .redisValues, .juteFrames, .juteRecords, .nodeNames, .nodeData, .lockPages,
        .lockQueue, .fileRecords, .mounts, .names, .urls, .secrets, .durations, .commandLine, .postgres,
        .postgresAnswers, .poolLabels, .notes, .leases, .certificates, .serve, .saslChallenge,
    ]

    /// The target of a name.
    static func named(_ name: String) -> FuzzTarget? { all.first { $0.name == name } }
}

/// A property that does not hold.
struct Violation: Error, CustomStringConvertible {
    /// The property, as a sentence.
    let description: String
}

/// Checks a property.
///
/// - Throws: ``Violation`` with the message.
func require(_ holds: Bool, _ message: @autoclosure () -> String) throws {
    guard holds else { throw Violation(description: message()) }
}
