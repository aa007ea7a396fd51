import Foundation
import TestSupport
import Testing

@testable import RedisLocks

/// Recorded replies. Their mutations are in `FuzzTests`.
@Suite struct RESPFuzzTests {
    /// Replies of servers, and of what is none, by the names of their files.
    static let corpus: [(name: String, bytes: [UInt8])] = {
        guard let folder = Bundle.module.resourceURL?.appending(path: "Corpus"),
            let names = try? FileManager.default.contentsOfDirectory(atPath: folder.path)
        else { return [] }
        return names.filter { $0.hasSuffix(".resp") }.sorted().compactMap { name in
            (try? Data(contentsOf: folder.appending(path: name))).map { (name, Array($0)) }
        }
    }()

    @Test func `The corpus is found, and decodes the same wherever it is cut`() async {
        #expect(Self.corpus.count >= 20)
        for (name, bytes) in Self.corpus {
            let whole = Decoding(bytes)
            for index in 0...bytes.count {
                if index % 50 == 0 { await Task.yield() }
                #expect(Decoding(bytes.cut(at: index)) == whole, "\(name), cut at \(index)")
            }
            #expect(Decoding(bytes.pieces(of: 1)) == whole, "\(name), byte by byte")
        }
        #expect(Set(Self.corpus.compactMap { Decoding($0.bytes).failure }).count >= 8)
    }
}
