import CLua51
import NIOCore
import NetworkTestSupport
import TestSupport

/// Lua with the functions that scripts of Redis have.
final class FakeLua {
    private let host: UnsafeMutablePointer<clua_host>
    private let lua: LuaHost
    private let state: OpaquePointer?
    /// Carries out a command of the script that runs.
    var command: ([[UInt8]]) -> FakeReply = { _ in .error("ERR no server") }
    /// How many bytes of replies scripts have read since ``takeReadBytes()``.
    private var readBytes = 0
    private var buffer = ByteBuffer()
    /// How many thousands of instructions a script may run.
    private static let budget = 20_000

    init(_ lua: LuaHost) {
        self.lua = lua
        host = .allocate(capacity: 1)
        host.initialize(to: clua_host())
        state = lua.open(host)
        host.pointee.context = Unmanaged.passUnretained(self).toOpaque()
        host.pointee.call = { context, words in
            guard let context, let words = words?.pointee else { return }
            Unmanaged<FakeLua>.fromOpaque(context).takeUnretainedValue().call(words)
        }
        host.pointee.sha1 = { context, text, length in
            guard let context else { return }
            let bytes = Array(UnsafeRawBufferPointer(start: text, count: length))
            let lua = Unmanaged<FakeLua>.fromOpaque(context).takeUnretainedValue()
            Array(SHA1.hexadecimal(bytes).utf8).withUnsafeBytes(lua.reply)
        }
    }

    deinit {
        if let state { lua.close(state, host) }
        host.deinitialize(count: 1)
        host.deallocate()
    }

    /// Compiles a script.
    ///
    /// - Returns: The number of the function.
    /// - Throws: ``FakeRefusal`` with what is wrong.
    func compile(_ source: [UInt8]) throws(FakeRefusal) -> Int32 {
        var request = clua_request()
        request.host = host
        let isCompiled = source.withUnsafeBytes { bytes in
            request.source = bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
            request.length = bytes.count
            return state.map { lua.compile($0, &request) } ?? 0
        }
        guard isCompiled != 0 else { throw FakeRefusal(result) }
        return request.function
    }

    /// Runs a script.
    ///
    /// - Parameters:
    ///   - function: The number of the function.
    ///   - name: What error messages call it.
    ///   - keys: The table `KEYS`.
    ///   - arguments: The table `ARGV`.
    /// - Returns: The reply to the command that runs it.
    func run(_ function: Int32, name: String, keys: [[UInt8]], arguments: [[UInt8]]) -> FakeReply {
        guard let state else { return .error("ERR no memory for Lua") }
        name.withCString { name in
            Self.withWords(keys) { keys in
                Self.withWords(arguments) { arguments in
                    var request = clua_request()
                    request.host = host
                    request.function = function
                    request.name = name
                    request.keys = keys
                    request.arguments = arguments
                    lua.run(state, &request, Self.budget)
                }
            }
        }
        return result
    }

    /// How many bytes of replies scripts have read since the last call.
    func takeReadBytes() -> Int {
        defer { readBytes = 0 }
        return readBytes
    }

    private var result: FakeReply { FakeReply(version2: Self.bytes(host.pointee.result)) }

    private func call(_ words: clua_words) {
        let texts = (0..<Int(words.count)).map { index in
            Array(UnsafeRawBufferPointer(start: words.starts[index], count: words.lengths[index]))
        }
        let answer = command(texts)
        buffer.clear()
        answer.write(version: 2, into: &buffer)
        readBytes += buffer.readableBytes
        buffer.withUnsafeReadableBytes(reply)
    }

    private func reply(_ bytes: UnsafeRawBufferPointer) {
        clua_append(&host.pointee.reply, bytes.baseAddress?.assumingMemoryBound(to: CChar.self), bytes.count)
    }

    private static func bytes(_ bytes: clua_bytes) -> [UInt8] {
        Array(UnsafeRawBufferPointer(start: bytes.start, count: bytes.count))
    }

    private static func withWords(_ words: [[UInt8]], _ body: (clua_words) -> Void) {
        let all = words.flatMap(\.self)
        all.withUnsafeBytes { bytes in
            let base = bytes.baseAddress?.assumingMemoryBound(to: CChar.self)
            var starts: [UnsafePointer<CChar>?] = []
            var lengths = words.map(\.count)
            var offset = 0
            for word in words {
                starts.append(base.map { $0 + offset })
                offset += word.count
            }
            starts.withUnsafeMutableBufferPointer { starts in
                lengths.withUnsafeMutableBufferPointer { lengths in
                    var list = clua_words()
                    list.starts = starts.baseAddress
                    list.lengths = lengths.baseAddress
                    list.count = Int32(words.count)
                    body(list)
                }
            }
        }
    }
}
