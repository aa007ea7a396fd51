import NIOCore
import Synchronization

@testable import KubernetesLocks

/// The bodies of one simulation. Only their numbers are sent.
final class BodyTable: Sendable {
    private let bodies = Mutex<[JSON]>([])

    var coding: BodyCoding {
        BodyCoding { [self] body in
            bodies.withLock { bodies in
                bodies.append(body)
                return "\(bodies.count - 1)"
            }
        } decode: { [self] bytes in
            Int(String(buffer: bytes).prefix { $0 != "\n" }).map { index in bodies.withLock { $0[index] } }
        }
    }
}
