# SPDX-License-Identifier: Apache-2.0
"""The systems that scripts/platforms checks, and what stands in for their C libraries."""

import dataclasses

POSIX = """
    ctype errno fenv float inttypes limits locale math setjmp signal stdarg stdbool stddef stdint stdio stdlib string time aio
    arpa/inet dirent dlfcn fcntl fnmatch ftw glob grp ifaddrs libgen net/if netdb netinet/in netinet/tcp poll pthread pwd regex
    sched semaphore spawn strings sys/file sys/ioctl sys/mman sys/mount sys/resource sys/select sys/socket sys/stat sys/statvfs
    sys/time sys/times sys/types sys/uio sys/un sys/utsname sys/wait sysexits syslog termios unistd utime
"""
LINUX = POSIX + "pty sys/inotify sys/sendfile"
# An assumption: what Apple's module Darwin exports. Without sys/random.h and libproc.h, which not every SDK has.
DARWIN = POSIX + "MacTypes sys/event sys/param sys/sysctl os/lock mach/mach_time uuid/uuid"


@dataclasses.dataclass(frozen=True)
class System:
    triple: str
    library: str
    """The Swift module of its C library."""
    folders: tuple[str, ...]
    """Those of zig's C headers that it has."""
    headers: str
    """What the module of the C library exports."""
    wrong_lines: tuple[str, ...]
    """Swift that does not compile there. The check has to reject each line, or it is blind."""
    wrong_c: str
    """The same for C."""
    c_options: tuple[str, ...] = ()


KERNEL = ("aarch64-linux-any", "any-linux-any")
SYSTEMS = {
    "macos": System(
        "arm64-apple-macosx15.0",
        "Darwin",
        ("any-darwin-any",),
        DARWIN,
        ("_ = inotify_init1(0)", "_ = stat().st_mtim", "_ = getentropy(nil, 0)", "Task.immediate {}", "_ = Glibc.getpid()"),
        "#include <sys/timerfd.h>",
    ),
    "arm": System(
        "aarch64-unknown-linux-gnu",
        "Glibc",
        ("aarch64-linux-gnu", "generic-glibc", *KERNEL),
        LINUX,
        ("let _: UInt = stat().st_nlink", "let _: Int = stat().st_blksize", '_ = strftime(nil, 0, "", nil)'),
        "#include <sys/syscall.h>\nint number = SYS_open;",
        ("-D__GLIBC_MINOR__=41",),
    ),
    "musl": System(
        "aarch64-swift-linux-musl",
        "Musl",
        ("aarch64-linux-musl", "generic-musl", *KERNEL),
        LINUX,
        ("_ = SOCK_STREAM.rawValue", "_ = pthread_t()", "_ = Glibc.getpid()"),
        "#include <malloc.h>\nint option = M_ARENA_MAX;",
    ),
}

# What Swift adds to the C library; declarations only.
OVERLAY = """
public var errno: Int32 { get { fatalError() } set {} }
public func open(_: UnsafePointer<CChar>, _: Int32) -> Int32 { fatalError() }
public func open(_: UnsafePointer<CChar>, _: Int32, _: mode_t) -> Int32 { fatalError() }
public func openat(_: Int32, _: UnsafePointer<CChar>, _: Int32) -> Int32 { fatalError() }
public func openat(_: Int32, _: UnsafePointer<CChar>, _: Int32, _: mode_t) -> Int32 { fatalError() }
public func fcntl(_: Int32, _: Int32) -> Int32 { fatalError() }
public func fcntl(_: Int32, _: Int32, _: Int32) -> Int32 { fatalError() }
public func fcntl(_: Int32, _: Int32, _: UnsafeMutableRawPointer) -> Int32 { fatalError() }
public func ioctl(_: Int32, _: UInt) -> Int32 { fatalError() }
public func ioctl(_: Int32, _: UInt, _: Int32) -> Int32 { fatalError() }
public func ioctl(_: Int32, _: UInt, _: UnsafeMutableRawPointer) -> Int32 { fatalError() }
public var environ: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?> { fatalError() }
public var SIG_DFL: (@convention(c) (Int32) -> Void)? { nil }
public var SIG_IGN: @convention(c) (Int32) -> Void { fatalError() }
public var MAP_FAILED: UnsafeMutableRawPointer! { nil }
#if os(macOS)
    public var CLOCK_REALTIME: clockid_t { _CLOCK_REALTIME }
    public var CLOCK_MONOTONIC: clockid_t { _CLOCK_MONOTONIC }
    public var CLOCK_PROCESS_CPUTIME_ID: clockid_t { _CLOCK_PROCESS_CPUTIME_ID }
    public var CLOCK_THREAD_CPUTIME_ID: clockid_t { _CLOCK_THREAD_CPUTIME_ID }
    public var stdin: UnsafeMutablePointer<FILE> { fatalError() }
    public var stdout: UnsafeMutablePointer<FILE> { fatalError() }
    public var stderr: UnsafeMutablePointer<FILE> { fatalError() }
    @available(*, unavailable, message: "Please use threads or posix_spawn*()") public func fork() -> Int32 { fatalError() }
#endif
"""
MODE_BITS = "FMT FIFO FCHR FDIR FBLK FREG FLNK FSOCK RWXU RUSR WUSR XUSR RWXG RGRP WGRP XGRP RWXO ROTH WOTH XOTH SUID SGID SVTX"
OVERLAY += "".join(f"public var S_I{name}: mode_t {{ 0 }}\n" for name in MODE_BITS.split())

# What the inlined code of this machine's Mutex calls.
FUTEX = """
#include "SwiftStdint.h"
static inline __swift_uint32_t _swift_stdlib_gettid(void) { return 0; }
static inline __swift_uint32_t _swift_stdlib_futex_lock(__swift_uint32_t *lock) { return 0; }
static inline __swift_uint32_t _swift_stdlib_futex_trylock(__swift_uint32_t *lock) { return 0; }
static inline __swift_uint32_t _swift_stdlib_futex_unlock(__swift_uint32_t *lock) { return 0; }
"""
