import SystemCLibrary

/// The checks of the folder of a ``FileStore``. The trial runs in a folder of its own, so that a private folder stays
/// as it is, or missing.
package struct FolderDiagnosis {
    private static let folder = Finding.Check(
        "folder",
        why: "A user who can change or move the folder can let two holders have one lock."
    )
    private static let folderParent = Finding.Check(
        "folder",
        why: "The first use creates the folder, but not its parent."
    )
    private static let fileSystem = Finding.Check(
        "file-system",
        why: "Kernel locks and named pipes reach only the processes of one machine."
    )
    private static let persistence = Finding.Check("persistence", why: "A store that forgets a job runs it again.")
    private static let leftovers = Finding.Check(
        "leftovers",
        why: "The locks of a killed process are free at once, but its work may be half done."
    )

    private static let lockFiles = Finding.Check(
        "lock-files",
        why: "A lock with a damaged file cannot be acquired. A pool skips such a resource."
    )

    private let configuration: FileStoreConfiguration
    private let checkup: Checkup

    /// Prepares the checks of a configuration with an absolute path.
    package init(_ configuration: FileStoreConfiguration, _ checkup: Checkup) {
        self.configuration = configuration
        self.checkup = checkup
    }

    package func run() async -> [Finding] {
        if let group = configuration.group { return await run(for: group) }
        let (path, exists) = (configuration.directory, DirectoryPath.exists(configuration.directory))
        let place = exists ? path : parent
        guard DirectoryPath.exists(place) else {
            let remedy = "Name a store in an existing folder or on a server, or create \(place)."
            return [Self.folderParent.unfit("\(path) cannot be created, since there is no \(place)", remedy: remedy)]
        }
        let directory: Descriptor
        do throws(LockError) {
            directory = try open(place, isOwn: exists)
        } catch {
            return [Self.folder.unfit("\(error)", remedy: "Fix the folder, or name another one.")]
        }
        let state = exists ? "is safe from other users" : "is created on first use"
        let found = Self.folder.ok("\(path) \(state); only processes of user \(geteuid()) take part")
        if let reason = configuration.fileSystemProbe(directory).reason {
            return [found, Self.fileSystem.unfit("there are no locks in \(reason)", remedy: "Name another store.")]
        }
        let local = Self.fileSystem.ok("it is local")
        let sessions = try? Descriptor.open(LockDirectory.sessionsName, in: directory, O_RDONLY | O_DIRECTORY)
        var findings = [found, local, await trial(in: place)]
        if let obstacle = NoteHome(of: path).obstacle {
            let remedy = "For jobs and sequences, name a store that lasts."
            findings.append(Self.persistence.warning("\(obstacle), so it refuses jobs and sequences", remedy: remedy))
        }
        if exists { findings.append(leftovers(in: sessions, Peers.isAlive(_:in:))) }
        // Opening a folder that has not been used would change it.
        if exists, sessions != nil, let used = try? openStoreDirectory() { findings += damage(in: used) }
        return findings
    }

    private func run(for group: String) async -> [Finding] {
        let path = configuration.directory
        let directory: LockDirectory
        do throws(LockError) {
            directory = try openStoreDirectory()
        } catch {
            return [Self.folder.unfit("\(error)", remedy: "Fix the folder, or name another one.")]
        }
        let defects = ((try? directory.root.entries()) ?? []).sorted().compactMap { name in
            directory.group?.defect(of: name, in: directory.root).map { "\(excerpt(name)) \($0)" }
        }
        guard defects.isEmpty else {
            let text = "refused files in \(path): \(defects.count). " + defects.prefix(5).joined(separator: ". ")
            return [
                Self.folder.unfit(
                    text,
                    remedy: "Fix them. Removing a file of the store ends its lock, or forgets a job's runs."
                )
            ]
        }
        return [
            sharing(of: directory, by: group),
            Self.fileSystem.ok("it is local"),
            await trial(of: checkup.scratchName(), configuration),
            leftovers(in: directory.sessions) { id, _ in Peers(directory: directory) {}.isAlive(id) },
        ] + damage(in: directory)
    }

    private func openStoreDirectory() throws(LockError) -> LockDirectory {
        try LockDirectory(
            path: configuration.directory,
            group: configuration.group,
            label: "file://" + configuration.directory,
            random: checkup.random,
            probe: configuration.fileSystemProbe
        )
    }

    /// A finding if a lock file is damaged.
    private func damage(in directory: LockDirectory) -> [Finding] {
        let fileNames = (try? directory.locks.entries()) ?? []
        let damaged = fileNames.filter { $0.hasSuffix(LockFileName.suffix) && isDamaged($0, in: directory) }
        guard let first = damaged.min() else { return [] }
        let text = "damaged files: \(damaged.count), such as \(excerpt(directory.path(ofLock: first)))"
        let remedy = "End the programs that hold or wait for that lock, then remove the file."
        return [Self.lockFiles.unfit(text, remedy: remedy)]
    }

    private func isDamaged(_ fileName: String, in directory: LockDirectory) -> Bool {
        do throws(LockError) {
            let file = try LockFile.open(fileName: fileName, in: directory)
            _ = try file?.attempt(isAlive: { _ in true }) { queue, _ throws(LockError) in
                try queue.marks(in: queue.allPositions).count
            }
            return false
        } catch {
            return error.isAboutDamagedFile
        }
    }

    private func sharing(of directory: LockDirectory, by group: String) -> Finding {
        Self.folder.ok("\(directory.path) is shared by root and the group \(group), who can break each other's locks")
    }

    /// The folder in which the first use makes something.
    private var parent: String {
        let path = configuration.directory
        if path == DirectoryPath.standard(), !DirectoryPath.exists(Self.parent(of: path)) {
            return DirectoryPath.usableHome() ?? Self.parent(of: path)
        }
        return Self.parent(of: path)
    }

    private static func parent(of path: String) -> String { "/" + path.pathParts.dropLast().joined(separator: "/") }

    /// Checks all that opening the store would check, and makes nothing.
    private func open(_ place: String, isOwn: Bool) throws(LockError) -> Descriptor {
        let label = "file://" + configuration.directory
        try LockDirectory.checkWay(to: configuration.directory, label: label)
        guard isOwn else {
            do throws(PlatformErrno) {
                return try Descriptor.open(place + "/.", O_RDONLY | O_DIRECTORY)
            } catch {
                throw LockError(error, trying: "use the directory \(place)", store: label)
            }
        }
        let opener = DirectoryOpener(label: label)
        let root = try opener.open(place, in: nil, shown: place)
        for name in [LockDirectory.locksName, LockDirectory.sessionsName] where DirectoryPath.exists("\(place)/\(name)")
        {
            _ = try opener.open(name, in: root, shown: "\(place)/\(name)")
        }
        return root
    }

    private func trial(in place: String) async -> Finding {
        var scratch = configuration
        scratch.directory = "\(place)/\(checkup.scratchName())"
        defer { Self.remove(scratch.directory) }
        return await trial(of: "trial", scratch)
    }

    private func trial(of name: String, _ configuration: FileStoreConfiguration) async -> Finding {
        await checkup.trial(of: name) { _ in
            try FileStore(configuration, clock: checkup.clock, wallClock: checkup.wallClock, random: checkup.random)
        }
    }

    /// Removes a file, or a folder with all that is in it. No link is followed.
    private static func remove(_ path: String) {
        let entries = try? Descriptor.open(path, O_RDONLY | O_DIRECTORY).entries()
        for entry in entries ?? [] { remove("\(path)/\(entry)") }
        _ = entries == nil ? unlink(path) : rmdir(path)
    }

    private func leftovers(in sessions: Descriptor?, _ isAlive: (SessionID, Descriptor) -> Bool) -> Finding {
        var dead = 0
        if let sessions {
            for case (let id, .alive)? in ((try? sessions.entries()) ?? []).map(SessionFileName.parse) {
                // A session that has just ended is not alive either, but its file is gone.
                let isDead = !isAlive(id, sessions)
                if isDead, (try? sessions.attributes(of: SessionFileName.alive.of(id))) != nil { dead += 1 }
            }
        }
        guard dead > 0 else { return Self.leftovers.ok("no killed process has left files") }
        return Self.leftovers.warning(
            "processes that were killed, or did not close the store: \(dead)",
            remedy: "Check what kills them. While the folder is in use, their files are removed within the hour."
        )
    }
}
