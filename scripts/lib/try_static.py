# SPDX-License-Identifier: Apache-2.0
"""The checks of try-static.sh: try_static.py ROOT DYNAMIC

ROOT has only BusyBox and the static dlock. DYNAMIC is the dynamic dlock, whose default folder the static one must share.
"""

import os
import re
import shutil
import socketserver
import stat
import subprocess
import sys
import threading
from contextlib import ExitStack
from dataclasses import dataclass, replace
from enum import Enum, auto
from pathlib import Path

from store_checks import STORE_CHECKS

from Benchmarks.servers import kubernetes, postgres, redis, zookeeper
from Benchmarks.servers.certificates import Certificates

LISTED = 1000
UNLISTED = 4242
PASSWD = f"root:x:0:0::/:/bin/sh\napp:x:{LISTED}:{LISTED}::/home/app:/bin/sh\n"
NAME_SERVER = "127.0.53.106"

# A source of users, as LDAP is. It gives every user the home HOME, and answers with STATUS.
SOURCE = """
#include <nss.h>
#include <pwd.h>
enum nss_status FUNCTION(uid_t user, struct passwd *entry, char *room, size_t size, int *error) {
    *entry = (struct passwd){"remote", "x", user, user, "", HOME, "/bin/sh"};
    return STATUS;
}
"""
OWN_HOME = "file:///home/app/.local/state/dlock"
REMOTE_HOME = "file:///home/remote/.local/state/dlock"
NO_HOME = f"file:///tmp/dlock-{UNLISTED}"
REFUSAL = "name one store for all of this user's processes, in DLOCK_STORE"
PRINT_FOLDER = "run job -c 'echo $DLOCK_HELD_STORE'"


class Runs(Enum):
    """When the static dlock uses the default folder. Otherwise it refuses."""

    ALWAYS = auto()
    WITH_GETENT = auto()
    NEVER = auto()


# nsswitch.conf, the user, the dynamic dlock's folder, and what the static one does.
# The source `remote` has another home than /etc/passwd, and `mirror` has the same. `sss` and `systemd` are not installed.
FOLDER_CASES = [
    (None, LISTED, OWN_HOME, Runs.ALWAYS),
    (None, UNLISTED, NO_HOME, Runs.ALWAYS),
    ("hosts: files dns", UNLISTED, NO_HOME, Runs.ALWAYS),
    ("# passwd: remote\npasswd:\tfiles\ngroup: files remote", UNLISTED, NO_HOME, Runs.ALWAYS),
    ("passwd: compat", LISTED, OWN_HOME, Runs.ALWAYS),
    ("passwd: compat", UNLISTED, NO_HOME, Runs.ALWAYS),
    ("passwd: files remote", LISTED, OWN_HOME, Runs.ALWAYS),
    ("passwd: remote files", 0, "file:///run/dlock", Runs.ALWAYS),
    ("passwd: sss files systemd", LISTED, OWN_HOME, Runs.ALWAYS),
    ("passwd: sss files", UNLISTED, NO_HOME, Runs.ALWAYS),
    ("passwd: sss files systemd", UNLISTED, NO_HOME, Runs.WITH_GETENT),
    ("passwd: systemd files", LISTED, OWN_HOME, Runs.WITH_GETENT),
    ("passwd: mirror files", LISTED, OWN_HOME, Runs.WITH_GETENT),
    ("passwd: files remote", UNLISTED, REMOTE_HOME, Runs.NEVER),
    ("passwd: files # remote", UNLISTED, REMOTE_HOME, Runs.NEVER),
    ("passwd: remote files", LISTED, REMOTE_HOME, Runs.NEVER),
    ("passwd: sss remote files", LISTED, REMOTE_HOME, Runs.NEVER),
    ("passwd: files [SUCCESS=continue] remote", LISTED, REMOTE_HOME, Runs.NEVER),
    ("passwd: sss", LISTED, f"file:///tmp/dlock-{LISTED}", Runs.NEVER),
    ("passwd: sss [UNAVAIL=return] files", LISTED, f"file:///tmp/dlock-{LISTED}", Runs.NEVER),
]


@dataclass(frozen=True)
class Root:
    path: Path
    has_proc: bool = True

    def write(self, name: str, text: str) -> None:
        (self.path / name).write_text(text)

    def copy(self, source: Path, name: str) -> None:
        target = self.path / name
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, target)
        target.chmod(0o755)

    def expect(self, what: str, script: str, text: str, *variables: str, user: int = LISTED) -> None:
        """Exits unless the script prints the text. All its processes end with it."""
        namespaces = ["unshare", "--mount", "--pid", "--kill-child"]
        if self.has_proc:
            namespaces.append(f"--mount-proc={self.path}/proc")
        # The first process stays root: a change of its user would cancel --kill-child.
        # It is a shell, which reaps orphans: without /proc, dlock cannot tell a zombie from a running command.
        init = ["sh", "-c", '"$@"; exit', "init"]
        identity = ["timeout", "--foreground", "100", "chroot", f"--userspec=+{user}:+{user}", "--groups=", str(self.path)]
        shell = ["/bin/env", "-i", "PATH=/usr/local/bin:/bin", *variables, "sh", "-c"]
        command = [*namespaces, *init, *identity, *shell, script]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
        if text not in done.stdout:
            sys.exit(f"scripts/lib/try-static.sh: {what}: expected '{text}', but got:\n{done.stdout}")
        print(f"ok: {what}", flush=True)


class LoopbackNames(socketserver.BaseRequestHandler):
    """A DNS server for which every name has the address 127.0.0.1 (RFC 1035, section 4.1)."""

    def handle(self) -> None:
        query, connection = self.request
        question = query[12 : query.index(0, 12) + 5]
        asks_for_ipv4 = question.endswith(bytes.fromhex("0001 0001"))
        answers = [bytes.fromhex("c00c 0001 0001 00000000 0004 7f000001")] if asks_for_ipv4 else []
        header = query[:2] + bytes.fromhex(f"8180 0001 {len(answers):04x} 0000 0000")
        connection.sendto(b"".join([header, question, *answers]), self.client_address)


def try_store(root: Root, name: str, url: str) -> None:
    for what, script, text in STORE_CHECKS:
        root.expect(f"{name}: {what}", script, text, f"DLOCK_STORE={url}")
        # `hold` needs /proc.
        if "dlock hold" not in script:
            replace(root, has_proc=False).expect(f"{name}, without /proc: {what}", script, text, f"DLOCK_STORE={url}")


def try_stores(root: Root) -> None:
    try_store(root, "files", "file:///home/app/locks")
    with ExitStack() as stack:
        certificates = Certificates(stack)
        root.copy(certificates.ca, "etc/ca")
        url = f"rediss://127.0.0.1:{redis.start_with_tls(stack, certificates)}"
        root.expect("without CAs, dlock says what to install", f"dlock run --store {url} job -- true", "ca-certificates")
        try_store(root, "Redis over TLS", f"{url}?ca=/etc/ca")
        port = postgres.start_with_tls(stack, certificates, "secret")
        try_store(root, "PostgreSQL over TLS", f"postgres://bench:secret@127.0.0.1:{port}/postgres?ca=/etc/ca")
    with ExitStack() as stack:
        ensemble = zookeeper.Ensemble(stack, size=1, forced_sync=False)
        try_store(root, "ZooKeeper", f"zookeeper://{ensemble.hosts}/locks")
    if not all((kubernetes.TOOLS / package).exists() for package in ("etcd", "kubernetes-server")):
        print("skipped: Kubernetes, whose servers need micromamba")
        return
    with ExitStack() as stack:
        cluster = kubernetes.Cluster(stack)
        root.copy(cluster.folder / "config", "etc/kubernetes/config")
        root.copy(cluster.folder / "cert", "etc/kubernetes/cert")
        try_store(root, "Kubernetes", "kubernetes://default?kubeconfig=/etc/kubernetes/config")


def try_host_names(root: Root) -> None:
    root.write("etc/hosts", "127.0.0.1 listed.test\n")
    root.write("etc/resolv.conf", f"nameserver {NAME_SERVER}\n")
    root.write("etc/nsswitch.conf", "hosts: resolve [!UNAVAIL=return] files myhostname dns\n")
    with ExitStack() as stack:
        port = redis.Server(stack).port
        script = f"dlock run --store redis://$HOST:{port} job -- echo has the lock"
        root.expect("a name in /etc/hosts", script, "has the lock", "HOST=listed.test")
        names = stack.enter_context(socketserver.UDPServer((NAME_SERVER, 53), LoopbackNames))
        threading.Thread(target=names.serve_forever).start()
        stack.callback(names.shutdown)
        root.expect("a name in DNS", script, "has the lock", "HOST=unlisted.test")


def add_dynamic_dlock(root: Root, dlock: Path) -> None:
    """Adds it as /bin/dynamic-dlock, with glibc and the sources `compat`, `remote` and `mirror`."""
    root.copy(dlock, "bin/dynamic-dlock")
    libraries = [Path(path) for path in re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", dlock], text=True))]
    folder = next(library.parent for library in libraries if library.name == "libc.so.6")
    for library in [*libraries, folder / "libnss_compat.so.2"]:
        root.copy(library, str(library.relative_to("/")))
    add_source(root, "remote", "/home/remote")
    add_source(root, "mirror", "/home/app")


def add_source(root: Root, name: str, home: str, status: str = "SUCCESS") -> Path:
    """Installs a source of users beside glibc, and returns its module."""
    module = next(root.path.rglob("libc.so.6")).with_name(f"libnss_{name}.so.2")
    macros = [f"-DFUNCTION=_nss_{name}_getpwuid_r", f'-DHOME="{home}"', f"-DSTATUS=NSS_STATUS_{status}"]
    subprocess.run(["cc", "-shared", "-fPIC", *macros, "-x", "c", "-o", str(module), "-"], input=SOURCE, text=True, check=True)
    return module


def compare_folders(root: Root, what: str, user: int, folder: str, runs: Runs) -> None:
    """Runs the dynamic dlock, and the static one with and without getent."""
    remote_home = root.path / "home/remote"
    shutil.rmtree(remote_home, ignore_errors=True)
    remote_home.mkdir()
    os.chown(remote_home, user, user)
    root.expect(f"{what}: the dynamic dlock uses {folder}", f"dynamic-dlock {PRINT_FOLDER}", f"{folder}\n", user=user)

    def expect_static(system: str, refuses: bool) -> None:
        outcome, text = ("refuses", REFUSAL) if refuses else ("uses it too", f"{folder}\n")
        root.expect(f"{what}: {system}, the static dlock {outcome}", f"dlock {PRINT_FOLDER}", text, user=user)

    root.copy(Path("/usr/bin/getent"), "usr/bin/getent")
    expect_static("with getent", refuses=runs is Runs.NEVER)
    (root.path / "usr/bin/getent").unlink()
    expect_static("without getent", refuses=runs is not Runs.ALWAYS)


def try_default_folders(root: Root) -> None:
    for sources, user, folder, runs in FOLDER_CASES:
        (root.path / "etc/nsswitch.conf").unlink(missing_ok=True)
        if sources is not None:
            root.write("etc/nsswitch.conf", f"{sources}\n")
        compare_folders(root, f"user {user} with {sources!r}", user, folder, runs)


def try_installed_sssd(root: Root) -> None:
    root.write("etc/nsswitch.conf", "passwd: sss files systemd\n")
    state = root.path / "var/lib/sss"
    state.mkdir(parents=True)
    add_source(root, "sss", "/home/remote", status="UNAVAIL")
    compare_folders(root, "SSSD is stopped", LISTED, OWN_HOME, Runs.WITH_GETENT)
    module = add_source(root, "sss", "/home/remote")
    compare_folders(root, "SSSD answers without a socket, as from its memory cache", LISTED, REMOTE_HOME, Runs.NEVER)
    module.unlink()
    state.rmdir()


def try_failing_getent(root: Root) -> None:
    root.write("etc/nsswitch.conf", "passwd: remote files\n")
    getent = root.path / "bin/getent"
    for program in ("#!/bin/sh\nexit 0\n", "#!/bin/sh\nexit 1\n", "#!/bin/sh\nkill -9 $$\n", "#!/missing\n"):
        getent.write_text(program)
        getent.chmod(0o755)
        for user in (LISTED, UNLISTED):
            root.expect(f"the getent {program!r} confirms nothing for user {user}", "dlock run job -- true", REFUSAL, user=user)
    getent.unlink()


def try_refusal(root: Root) -> None:
    root.write("etc/nsswitch.conf", "passwd: files remote\ngroup: files remote\n")
    root.expect("the refusal has exit code 64", "dlock run job -- true; echo status=$?", "status=64", user=UNLISTED)
    root.expect("hold refuses", "dlock hold --fd 9 job 9>>$(mktemp); exit", REFUSAL, user=UNLISTED)
    root.expect("serve refuses", "dlock serve --store local </dev/null", REFUSAL, user=UNLISTED)
    for what, script, text in STORE_CHECKS:
        root.expect(f"a named store needs no user: {what}", script, text, "DLOCK_STORE=/tmp/named", user=UNLISTED)

    shared = root.path / "shared"
    shared.mkdir()
    os.chown(shared, 0, UNLISTED)
    shared.chmod(0o2770)
    script = 'dlock run --store "file:///shared?group=$GROUP" job -- echo has the lock'
    root.expect("a group that is not in /etc/group is refused", script, "there is no group", "GROUP=remote", user=UNLISTED)
    root.expect("its number works", script, "has the lock", f"GROUP={UNLISTED}", user=UNLISTED)

    root.write("etc/nsswitch.conf", "passwd: compat\n")
    root.expect("nss_wrapper is another source", "dlock run job -- true", REFUSAL, "NSS_WRAPPER_PASSWD=/tmp/passwd")
    nscd = root.path / "var/run/nscd"
    nscd.mkdir(parents=True)
    os.mknod(nscd / "socket", stat.S_IFSOCK | 0o666)
    root.expect("nscd is another source", "dlock run job -- true", REFUSAL)
    shutil.rmtree(nscd)
    root.write("etc/passwd", f"{PASSWD}+::::::\n")
    root.expect("compat with a + line is another source", "dlock run job -- true", REFUSAL, user=UNLISTED)


def main(root: Root, dynamic: Path) -> None:
    root.write("etc/passwd", PASSWD)
    home = root.path / "home/app"
    home.mkdir(parents=True)
    os.chown(home, LISTED, LISTED)
    try_stores(root)
    try_host_names(root)
    add_dynamic_dlock(root, dynamic)
    try_default_folders(root)
    try_installed_sssd(root)
    try_failing_getent(root)
    try_refusal(root)


if __name__ == "__main__":
    main(Root(Path(sys.argv[1])), Path(sys.argv[2]))
