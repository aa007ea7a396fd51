#if os(Linux) || os(Android)
    import SystemCLibrary

    extension Descriptor {
        /// Reads all events from a descriptor of ``watchingFiles()``.
        func takeFileEvents() -> [(watch: Int32, mask: UInt32)] { withNumber(readFileEvents) }
    }

    private func readFileEvents(_ queue: Int32) -> [(watch: Int32, mask: UInt32)] {
        withUnsafeTemporaryAllocation(byteCount: 16_384, alignment: 8) { bytes in
            var events: [(watch: Int32, mask: UInt32)] = []
            while true {
                let count = read(queue, bytes.baseAddress, bytes.count)
                guard count > 0 else { return events }
                var offset = 0
                // An event: the watch, a mask, a cookie, the length of the name that follows.
                while offset + 16 <= count {
                    let watch = bytes.loadUnaligned(fromByteOffset: offset, as: Int32.self)
                    events.append((watch, bytes.loadUnaligned(fromByteOffset: offset + 4, as: UInt32.self)))
                    offset += 16 + Int(bytes.loadUnaligned(fromByteOffset: offset + 12, as: UInt32.self))
                }
            }
        }
    }
#endif
