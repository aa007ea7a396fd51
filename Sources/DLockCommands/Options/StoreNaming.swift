import CDLockChild
import DistributedLocks
import LockStores
import SystemCLibrary

/// The part of a command line that names the store.
protocol StoreNaming {
    /// The value of `--store`, as ``ForeignText``.
    var store: String? { get }
}

extension StoreNaming {
    /// The store on the command line, byte for byte; `nil` if it was left out.
    var writtenStore: ByteString? { store.map { ByteString(ForeignText.decode($0)) } }

    /// The store that is named on the command line, in the environment or in the file of this machine, in this order.
    var choice: StoreChoice {
        get throws { try find(EnvironmentVariable.value, StoreFile.system) }
    }

    /// The variables of ``StoreRegistry/passwordVariables`` that the password for the store is taken from.
    var passwordVariables: Set<String> {
        get throws {
            var used: Set<String> = []
            _ = try find(
                { name in
                    let value = EnvironmentVariable.value(of: name)
                    if value != nil, StoreRegistry.standard.passwordVariables.contains(name) { used.insert(name) }
                    return value
                },
                StoreFile.system
            )
            return used
        }
    }

    /// Finds the store.
    ///
    /// - Parameters:
    ///   - environment: Looks environment variables up.
    ///   - file: The file that names the default store.
    /// - Returns: The store.
    /// - Throws: ``LockError`` with the place that names the store, ``UnnamedStoreError``, or ``DisabledStoreError``.
    func find(_ environment: @escaping (String) -> String?, _ file: StoreFile) throws -> StoreChoice {
        if let store { return try Self.find(argument: store, environment, file) }
        let variable = environment("DLOCK_STORE")
        if let variable, !variable.isEmpty { return try Self.find(variable: variable, environment, file) }
        if let line = try file.read() { return try Self.find(line: line, environment, file) }
        guard variable == nil else { throw UnnamedStoreError.emptyVariable }
        let choice = try Self.read(StoreRegistry.local, .nowhere, environment, file)
        if let enclosing = environment("DLOCK_HELD_STORE"), !enclosing.isEmpty, enclosing != choice.store.url {
            throw UnnamedStoreError.nested
        }
        return choice
    }

    private static func find(
        argument: String,
        _ environment: @escaping (String) -> String?,
        _ file: StoreFile
    ) throws -> StoreChoice {
        let text = String(decoding: ForeignText.decode(argument), as: UTF8.self)
        let choice = try read(text, .argument, environment, file)
        // The URL of a server is the same without it.
        if choice.store.url.hasPrefix("file:"), let mistake = ControlCharacter.mistake(in: text, called: "folder") {
            throw LockError.invalid(mistake)
        }
        return choice
    }

    private static func find(
        variable: String,
        _ environment: @escaping (String) -> String?,
        _ file: StoreFile
    ) throws -> StoreChoice {
        do {
            let choice = try read(variable, .variable, environment, file)
            guard !choice.isRelativeFolder else {
                throw LockError.invalid(
                    "a relative path names another folder in each working directory; write the absolute path"
                )
            }
            return choice
        } catch let error as LockError {
            throw LockError.invalid("\(error)\(StoreChoice.variableOrigin)")
        }
    }

    private static func find(
        line: String,
        _ environment: @escaping (String) -> String?,
        _ file: StoreFile
    ) throws -> StoreChoice {
        let choice: StoreChoice
        do {
            choice = try read(line, .file, environment, file)
        } catch let error as LockError {
            throw LockError.invalid("\(error) (from \(file.path))")
        }
        guard !choice.store.hasWrittenPassword else {
            throw LockError.invalid(
                "the password in \(file.path) can be read by every user; use ?password-file= there"
            )
        }
        guard !choice.isRelativeFolder else {
            throw LockError.invalid("\(file.path) has the relative path of a folder; write its absolute path")
        }
        return choice
    }

    private static func read(
        _ text: String,
        _ source: StoreChoice.Source,
        _ environment: @escaping (String) -> String?,
        _ file: StoreFile
    ) throws -> StoreChoice {
        let registry = StoreRegistry.standard
        let meant = text.withoutUnseenEnds
        if meant == StoreRegistry.local { try checkDefaultFolderIsKnown(file) }
        if let store = registry.disabledStore(of: meant) {
            let place: String? =
                switch source {
                case .variable: "DLOCK_STORE"
                case .file: file.path
                case .argument, .nowhere: nil
                }
            throw DisabledStoreError(store: store, source: place)
        }
        let store = try registry.store(at: text, environment: environment)
        return StoreChoice(store: store, kind: registry.kind(of: meant), source: source, text: text)
    }

    /// A static `dlock` that guessed the default folder would not exclude the user's other processes.
    private static func checkDefaultFolderIsKnown(_ file: StoreFile) throws(LockError) {
        let user = geteuid()
        // Root's folder does not depend on a home.
        if user == 0 || dlock_can_look_up_user(user) { return }
        throw .invalid(
            """
            the default folder of user \(user) is not known: a static dlock reads only /etc/passwd, and this system has \
            another source of users; name one store for all of this user's processes, in DLOCK_STORE or in \(file.path)
            """
        )
    }
}
