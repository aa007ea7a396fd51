import Crypto
import DistributedLocks
import NIOCore
import TestSupport

/// The hash by which Redis knows scripts, and ZooKeeper the passwords of `digest` identities.
package enum SHA1 {
    private static let scripts = Shared<[ByteBuffer: String]>([:])

    /// The same as ``hexadecimal(_:)``, but cached: tests load the same few scripts thousands of times.
    package static func ofScript(_ source: [UInt8]) -> String {
        scripts.withLock { known in
            // A buffer is hashed in one step. An array is hashed byte by byte, and a string is normalized first.
            let text = ByteBuffer(bytes: source)
            if let digest = known[text] { return digest }
            let digest = hexadecimal(source)
            known[text] = digest
            return digest
        }
    }

    /// The digest as 40 hexadecimal digits.
    package static func hexadecimal(_ message: [UInt8]) -> String { String(hex: digest(message)) }

    package static func digest(_ message: [UInt8]) -> [UInt8] {
        var hash = Insecure.SHA1()
        message.withUnsafeBytes { hash.update(bufferPointer: $0) }
        return Array(hash.finalize())
    }
}
