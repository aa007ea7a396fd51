import SystemCLibrary

extension Holder {
    /// This process: its host name and process id.
    public static var currentProcess: Holder {
        Holder(host: currentHostName, processID: getpid())
    }

    private static var currentHostName: String? {
        var buffer = [CChar](repeating: 0, count: 256)
        guard gethostname(&buffer, buffer.count - 1) == 0 else { return nil }
        let name = String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
        return name.isEmpty ? nil : name
    }
}
