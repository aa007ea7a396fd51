import CDLockChild
import DistributedLocks
import LockStores
import SystemCLibrary

/// The part of a command line that names the store.
protocol StoreNaming {
    /// The value of `--store`, as ``ForeignText``.
    var store: String? { get }
}

/// The store of a command.
struct StoreChoice {
    /// Where the store is named.
    enum Source: Hashable, Sendable {
        /// `--store`
        case argument
        /// `DLOCK_STORE`
        case variable
        /// The ``StoreFile`` of this machine.
        case file
        /// No place names a store: the locks are in the folder of this user on this machine.
        case none(folder: String)
    }

    /// The end of a message about the URL in `DLOCK_STORE`.
    static let variableOrigin = " (from DLOCK_STORE)"

    let store: NamedStore
    /// The kind of store; `nil` for a folder that was named by its path.
    let kind: StoreKind?
    let source: Source
    /// The URL or path as it was written, with any password. Never print it.
    let text: String

    /// Whether no store was named.
    var isDefault: Bool { if case .none = source { true } else { false } }

    /// Refuses a store in which locks would exclude no other process.
    func checkIsShared() throws(LockError) {
        guard kind?.isWithinProcess == true else { return }
        throw .invalid("locks in memory: end with this process; name a folder or a server as the store")
    }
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
    /// - Throws: ``LockError`` with the place that names the store, or ``DisabledStoreError``.
    func find(_ environment: @escaping (String) -> String?, _ file: StoreFile) throws -> StoreChoice {
        if let store {
            return try Self.find(String(decoding: ForeignText.decode(store), as: UTF8.self), .argument, environment)
        }
        if let text = environment("DLOCK_STORE"), !text.isEmpty {
            do {
                return try Self.find(text, .variable, environment)
            } catch let error as LockError {
                throw LockError.invalid("\(error)\(StoreChoice.variableOrigin)")
            }
        }
        guard let text = try file.read() else {
            let folder = try Self.defaultFolder(file)
            return StoreChoice(store: .folder(folder), kind: nil, source: .none(folder: folder), text: folder)
        }
        let choice: StoreChoice
        do {
            choice = try Self.find(text, .file, environment)
        } catch let error as LockError {
            throw LockError.invalid("\(error) (from \(file.path))")
        }
        guard !choice.store.hasWrittenPassword else {
            throw LockError.invalid(
                "the password in \(file.path) can be read by every user; use ?password-file= there"
            )
        }
        guard choice.kind != nil || text.isAbsolutePath else {
            throw LockError.invalid("\(file.path) has the relative path of a folder; write its absolute path")
        }
        return choice
    }

    /// The user's default folder. A static `dlock` that guessed it would not exclude the user's other processes.
    private static func defaultFolder(_ file: StoreFile) throws(LockError) -> String {
        let user = geteuid()
        // Root's folder does not depend on a home.
        if user == 0 || dlock_can_look_up_user(user) { return FileStore.defaultDirectory() }
        throw .invalid(
            """
            the default folder of user \(user) is not known: a static dlock reads only /etc/passwd, and this system has \
            another source of users; name one store for all of this user's processes, in DLOCK_STORE or in \(file.path)
            """
        )
    }

    private static func find(
        _ text: String,
        _ source: StoreChoice.Source,
        _ environment: @escaping (String) -> String?
    ) throws -> StoreChoice {
        let registry = StoreRegistry.standard
        if let store = registry.disabledStore(of: text.withoutUnseenEnds) {
            let place: String? =
                switch source {
                case .variable: "DLOCK_STORE"
                case .file: StoreFile.system.path
                case .argument, .none: nil
                }
            throw DisabledStoreError(store: store, source: place)
        }
        let store = try registry.store(at: text, environment: environment)
        return StoreChoice(store: store, kind: registry.kind(of: text), source: source, text: text)
    }
}
