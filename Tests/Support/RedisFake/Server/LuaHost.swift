import CLua51
import Glibc
import TestSupport

/// The functions of CLua51.h, for one version of Lua.
struct LuaHost: Sendable {
    typealias Host = UnsafeMutablePointer<clua_host>?
    typealias Request = UnsafeMutablePointer<clua_request>?

    let open: @convention(c) (Host) -> OpaquePointer?
    let close: @convention(c) (OpaquePointer?, Host) -> Void
    let compile: @convention(c) (OpaquePointer?, Request) -> Int32
    let run: @convention(c) (OpaquePointer?, Request, Int) -> Void

    static let version51 = LuaHost(open: clua_open, close: clua_close, compile: clua_compile, run: clua_run)
}

extension LuaHost {
    /// Loads a library that was made from lua54.c.
    init(library path: String) throws {
        guard let library = dlopen(path, RTLD_NOW | RTLD_LOCAL) else { throw TestFailure(String(cString: dlerror())) }
        func function<Function>(_ name: String) throws -> Function {
            guard let address = dlsym(library, "host_\(name)") else { throw TestFailure("no function \(name)") }
            return unsafeBitCast(address, to: Function.self)
        }
        try self.init(
            open: function("open"),
            close: function("close"),
            compile: function("compile"),
            run: function("run")
        )
    }
}
