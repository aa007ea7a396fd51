#if ZooKeeperSASL
    import Crypto
#endif

/// MD5 from swift-crypto, which only the trait `ZooKeeperSASL` builds.
enum MD5Hash {
    #if ZooKeeperSASL
        static let isAvailable = true

        static func of(_ bytes: [UInt8]) -> [UInt8] {
            var hash = Insecure.MD5()
            bytes.withUnsafeBytes { hash.update(bufferPointer: $0) }
            return Array(hash.finalize())
        }
    #else
        static let isAvailable = false

        /// Never called: ``ZooKeeperConfiguration/validate()`` refuses SASL in this build.
        static func of(_ bytes: [UInt8]) -> [UInt8] { [] }
    #endif
}
