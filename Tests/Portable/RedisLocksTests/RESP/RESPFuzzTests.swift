import Foundation
import NetworkTestSupport
import Testing

@testable import RedisLocks

/// Recorded replies. Their mutations are in `FuzzTests`.
@Suite struct RESPFuzzTests {
    /// Replies of servers, and of what is none, by the names of their files.
    static let corpus = RecordedBytes.corpus(of: .module, suffix: ".resp")

    @Test func `The corpus is found, and decodes the same wherever it is cut`() async {
        #expect(Self.corpus.count >= 20)
        for file in Self.corpus { await file.expectSameWhereverCut { Decoding($0) } }
        #expect(Set(Self.corpus.compactMap { Decoding($0.bytes).failure }).count >= 8)
    }
}
