/// The input of `dlock serve` between the read and the session: splits it into requests, and decides which of them the
/// store's event loop may handle. A value without I/O.
///
/// That loop also renews the leases. So it gets a bounded number of short lines from each read, and no request that
/// reads a file. The first other line, and all lines behind it, wait for a thread.
struct RequestLines {
    /// The most lines of one read that the loop handles. A full read of ordinary acquires has fewer.
    static let quickLines = 256
    /// The longest line that the loop parses.
    static let quickLineBytes = 4_096

    private var splitter = LineSplitter()
    private var waiting: [LineSplitter.Line] = []

    /// Passes on the requests that the loop may handle. Returns `false` if lines are left for ``receiveAll(adding:_:)``.
    mutating func receiveQuick(adding bytes: ArraySlice<UInt8>, _ receive: (ServeRequest) -> Void) -> Bool {
        splitter.split(bytes, into: &waiting)
        var count = 0
        for line in waiting.prefix(Self.quickLines) {
            if case .complete(let bytes) = line, bytes.count > Self.quickLineBytes { break }
            if let request = ServeRequest(line) {
                if request.readsTimeZone { break }
                receive(request)
            }
            count += 1
        }
        waiting.removeFirst(count)
        return waiting.isEmpty
    }

    /// Passes on all complete requests. May block.
    mutating func receiveAll(adding bytes: ArraySlice<UInt8>, _ receive: (ServeRequest) -> Void) {
        splitter.split(bytes, into: &waiting)
        for line in waiting {
            if let request = ServeRequest(line) { receive(request) }
        }
        waiting.removeAll(keepingCapacity: true)
    }
}
