package import Foundation
import TestSupport
import Testing

/// A file with what a server has sent.
package struct RecordedBytes: Sendable {
    package let name: String
    package let bytes: [UInt8]

    /// The files with this suffix in a bundle's folder `Corpus`; none if it cannot be read.
    package static func corpus(of bundle: Bundle, suffix: String) -> [RecordedBytes] {
        guard let folder = bundle.resourceURL?.appending(path: "Corpus").path else { return [] }
        let names = Files.entries(folder).filter { $0.hasSuffix(suffix) }
        return names.map { RecordedBytes(name: $0, bytes: Files.contents("\(folder)/\($0)")) }
    }

    /// Expects the same result whether the bytes arrive at once, in two reads that end anywhere, or one by one.
    package func expectSameWhereverCut(_ decode: ([ArraySlice<UInt8>]) -> some Equatable) async {
        let whole = decode([bytes[...]])
        for index in 0...bytes.count {
            if index % 50 == 0 { await Task.yield() }
            #expect(decode(bytes.cut(at: index)) == whole, "\(name), cut at \(index)")
        }
        #expect(decode(bytes.pieces(of: 1)) == whole, "\(name), byte by byte")
    }
}
