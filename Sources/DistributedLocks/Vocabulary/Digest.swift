extension Sequence<UInt8> {
    /// The 64-bit FNV-1a hash (http://www.isthe.com/chongo/tech/comp/fnv), for stored formats.
    var digest: UInt64 { reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 } }
}
