/// Where a ``FileStore`` keeps its locks.
public struct FileStoreConfiguration: Sendable {
    /// The directory. It is created if only its last component is missing.
    public var directory: String
    /// The name or number of a Unix group whose members share the directory; `nil` for a private directory.
    ///
    /// Root must create the directory: `install -d -o root -g GROUP -m 2770 DIRECTORY`. Members can break each other's
    /// locks.
    ///
    /// They cannot use the directory to reach each other's files or processes. The store opens no symbolic link and no
    /// file with a second hard link, and widens the permissions only of files that it has created. It sends no signal
    /// to a process that a lock file names.
    ///
    /// All files are directly in the directory, with mode 660 or 1660. A lock cannot be used if its file has a second
    /// hard link, as after `cp -al`, or lacks the group's permissions. A list of the locks omits it.
    ///
    /// The directory must contain no other files when it is first used; files that are added later are ignored. A
    /// subdirectory named `locks` marks the store of a single user, and is always refused. `dlock doctor` names other
    /// files, and those that cannot be used.
    public var group: String?
    /// Finds the kind of file system that the directory is on.
    package var fileSystemProbe: @Sendable (Descriptor) -> FileSystemKind = { FileSystemKind.probe($0) }
    /// The clock for claims that are kept without a process.
    package var bootClock = BootClock.system
    /// Whether `poll` reports that the writer of a named pipe has closed it. The kernel of macOS does not; a waiter
    /// then checks on a timer whether the sessions before it are alive.
    #if os(Linux) || os(Android)
        package var kernelReportsHangUp = true
    #else
        package var kernelReportsHangUp = false
    #endif
    /// Whether to try the kernel's reports of writes to lock files. Without them the readers of a status poll.
    package var kernelReportsChanges = true
    /// How often a session with claims checks that its files are in place, if the system does not report changes of
    /// files.
    package var tickInterval = Duration.seconds(2)
    /// How often the files of live sessions are touched, so that cleaners do not remove them as old files. The shortest
    /// ages in use are about an hour.
    package var touchInterval = Duration.seconds(300)
    /// The time after which an unused lock file is removed. It may take up to twice as long.
    package var retirementInterval = Duration.seconds(4)
    /// The number of lock files that are kept open.
    package var openFileLimit = 128

    /// The defaults for a directory.
    public init(directory: String) {
        self.directory = directory
    }
}
