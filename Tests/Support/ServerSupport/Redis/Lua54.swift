import TestSupport

/// The library with which the fake server runs scripts on Lua 5.4.
enum Lua54 {
    /// Compiles it, and gives its path to the body.
    static func library<Value>(_ load: (String) throws -> Value) throws -> Value {
        let folder = TemporaryFolder()
        let (source, library) = ("\(PackageRoot.path)/Tests/Support/CLua51/lua54.c", folder.file("lua54.so"))
        try ChildProgram.run(["cc", "-shared", "-fPIC", "-o", library, source, "-llua5.4"])
        return try withExtendedLifetime(folder) { try load(library) }
    }
}
