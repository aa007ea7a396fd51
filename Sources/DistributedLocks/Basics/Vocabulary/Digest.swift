extension Sequence<UInt8> {
    /// The 64-bit FNV-1a hash (http://www.isthe.com/chongo/tech/comp/fnv), for stored formats.
    package var digest: UInt64 { reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 } }

    /// FNV-1a with 128 bits (https://datatracker.ietf.org/doc/rfc9923/), in 32 hexadecimal digits.
    package var longDigest: String {
        let hash = reduce(0x6c62_272e_07bb_0142_62b8_2175_6295_c58d as UInt128) {
            ($0 ^ UInt128($1)) &* 0x0100_0000_0000_0000_0000_013b
        }
        return OwnerID(high: UInt64(hash >> 64), low: UInt64(truncatingIfNeeded: hash)).description
    }
}
