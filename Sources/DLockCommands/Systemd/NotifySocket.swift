import SystemCLibrary

/// The socket on which systemd takes the reports of a service; see sd_notify(3).
struct NotifySocket: Sendable {
    private let path: [UInt8]

    /// `nil` unless `NOTIFY_SOCKET` is a path or an abstract name.
    init?(_ environment: ChildEnvironment) {
        guard var path = environment["NOTIFY_SOCKET"]?.bytes else { return nil }
        guard path.count < MemoryLayout.size(ofValue: sockaddr_un().sun_path) else { return nil }
        switch path.first {
        case UInt8(ascii: "/"): break
        case UInt8(ascii: "@"): path[0] = 0
        default: return nil
        }
        self.path = path
    }

    /// Sends one datagram. Never blocks, and ignores errors.
    func send(_ message: String) {
        #if canImport(Glibc)
            let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
        #else
            let descriptor = socket(AF_UNIX, SOCK_DGRAM, 0)
        #endif
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }

        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path) }
        // The length is part of an abstract name.
        let unused = MemoryLayout.size(ofValue: address.sun_path) - path.count
        let length = socklen_t(MemoryLayout<sockaddr_un>.size - unused)
        withUnsafePointer(to: address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
                _ = sendto(descriptor, message, message.utf8.count, Int32(MSG_DONTWAIT), address, length)
            }
        }
    }
}
