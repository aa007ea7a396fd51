# shellcheck shell=bash
# Sourced by the scripts that try the last commit in a chroot of Debian, after requirements.sh. Needs root or sudo, and apt.
#
# The chroot comes from the mirror that apt uses, and is temporary. DLOCK_CHROOTS=FOLDER keeps it there, with its builds,
# and reuses it in the next run.

# rerun_in_namespaces SCRIPT [ARGUMENT...]: runs `SCRIPT --in-namespaces ARGUMENT...` as root, and exits. The namespaces
# ensure that no mount and no process outlives the script.
rerun_in_namespaces() {
    require_command debootstrap debootstrap
    # The folder that TMPDIR names does not exist in the chroot.
    as_root env -u TMPDIR DLOCK_CHROOTS="${DLOCK_CHROOTS:-}" \
        unshare --mount --pid --fork --kill-child --mount-proc "$1" --in-namespaces "${@:2}"
    exit
}

# The first mirror of Debian among apt's sources; nothing on other systems, where debootstrap then uses its default.
debian_mirror() {
    # shellcheck disable=SC2016 # apt expands it
    apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n '1s,/$,,p'
}

# share FOLDER [PLACE]: mounts a folder of this machine in the chroot, read-only.
share() {
    local place=$root${2:-$1}
    mkdir -p "$place"
    mount --bind -o ro "$1" "$place"
}

# The chroot reaches packages as this machine does: with its name servers, certificates, apt's options and git mirrors.
copy_network_settings() {
    local key prefix mirror
    cp -L /etc/hosts /etc/resolv.conf "$root/etc/"
    cp -L /etc/ssl/certs/ca-certificates.crt "$root/usr/local/share/ca-certificates/host.crt"
    quietly chroot "$root" update-ca-certificates
    apt-config dump --no-empty Acquire | sed -nE '/^Acquire::(https?::|Check-)/p' >"$root/etc/apt/apt.conf.d/90host"
    rm -f "$root/etc/gitconfig"
    chroot "$root" git config --system safe.directory '*'
    while read -r key prefix; do
        chroot "$root" git config --system --add "$key" "$prefix"
        mirror=${key#url.} mirror=${mirror%.insteadof}
        if [ -d "$mirror" ] && ! mountpoint -q "$root$mirror"; then share "$mirror"; fi
    done < <(git config --get-regexp '^url\..*\.insteadof$')
}

# quietly COMMAND...: shows the end of the command's output only if it fails.
quietly() {
    "$@" >"$chroots/log" 2>&1 && return 0
    tail -n 30 "$chroots/log" >&2
    return 1
}

# open_chroot RELEASE: sets `root` to a chroot of that release. It has the user `user`, and the last commit in /source.git.
open_chroot() {
    release=$1
    chroots=${DLOCK_CHROOTS:-}
    if [ -z "$chroots" ]; then
        chroots=$(mktemp -d /var/tmp/dlock-debian.XXXXXX)
        # Nothing is removed while a folder of this machine is still mounted below it.
        trap '{ ! mountpoint -q "$root" || umount --lazy "$root"; } && rm -rf --one-file-system "$chroots"' EXIT
    fi
    root=$(realpath -m "$chroots/$release")
    mkdir -p "$root"
    mount --bind "$root" "$root"
    [ -d "$root/home/user" ] || install_debian
    mount -t proc proc "$root/proc"
    mount --rbind /dev "$root/dev"
    copy_network_settings
    rm -rf "$root/source.git"
    # A checkout may borrow objects from a repository that the chroot cannot see.
    git -c safe.directory='*' clone --quiet --bare --no-hardlinks --dissociate . "$root/source.git"
}

install_debian() {
    local mirror
    mirror=$(debian_mirror)
    quietly debootstrap --variant=minbase --include=ca-certificates,git,procps "$release" "$root" ${mirror:+"$mirror"}
    # Packages start no services.
    printf '#!/bin/sh\nexit 101\n' | install -m 755 /dev/stdin "$root/usr/sbin/policy-rc.d"
    chroot "$root" useradd --create-home user
}

# install_in_chroot PACKAGE...
install_in_chroot() {
    quietly chroot "$root" apt-get update
    quietly chroot "$root" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive \
        apt-get install -y --no-install-recommends "$@"
}

# Only Debian's unstable release has Swift 6.2.
open_chroot_with_debians_swift() {
    open_chroot sid
    install_in_chroot swiftlang swiftlang-dev g++ pkgconf tzdata
}

# run_as USER COMMAND: in that user's clone of the last commit.
run_as() {
    local home=/home/$1
    local update='git init --quiet checkout && cd checkout && git fetch --quiet /source.git && git reset --quiet --hard FETCH_HEAD'
    [ "$1" != root ] || home=/root
    echo "== Debian $release, as $1: $2" >&2
    chroot --userspec "$1:$1" "$root" env -i HOME="$home" LANG=C.UTF-8 PATH=/usr/sbin:/usr/bin:/toolchain/bin \
        bash -c "cd && $update && $2"
}

# run_swift_test USER COMMAND: shows only the failures, or the summary.
run_swift_test() {
    run_as "$1" "$2 >test.log 2>&1 || { grep -a -A 6 -E 'error:|✘' test.log | head -n 100; false; } &&
        grep -a -E '^➜|Test run with' test.log"
}
