import NIOCore

@testable import RedisLocks

/// The values that a decoder reads from bytes.
struct Decoding: Hashable {
    /// In the order in which they came.
    var values: [RESPValue] = []
    /// The error that ended the decoding; `nil` for none.
    var failure: RESPProtocolError?
    /// How many bytes wait for the rest of a value.
    var rest = 0

    /// Feeds `pieces` to a decoder, and asks it for values after each.
    init(_ pieces: some Sequence<ArraySlice<UInt8>>, limits: RESPLimits = .init()) {
        var decoder = RESPDecoder(limits: limits)
        for piece in pieces { feed(piece, to: &decoder) }
        rest = decoder.bufferedBytes
    }

    /// Everything in one read.
    init(_ bytes: [UInt8], limits: RESPLimits = .init()) {
        self.init(CollectionOfOne(bytes[...]), limits: limits)
    }

    /// Everything in one read.
    init(_ text: String, limits: RESPLimits = .init()) {
        self.init(Array(text.utf8), limits: limits)
    }

    private mutating func feed(_ piece: ArraySlice<UInt8>, to decoder: inout RESPDecoder) {
        decoder.append(ByteBuffer(bytes: piece))
        do throws(RESPProtocolError) {
            while let value = try decoder.next() { values.append(value.comparable) }
        } catch {
            failure = error
        }
    }
}

extension RESPValue {
    /// The same, with something that equals itself for the one number that does not.
    var comparable: RESPValue {
        switch self {
        case .double(let number) where number.isNaN: .bigNumber("nan")
        case .array(let elements): .array(elements.map(\.comparable))
        case .map(let elements): .map(elements.map(\.comparable))
        case .push(let elements): .push(elements.map(\.comparable))
        default: self
        }
    }
}
