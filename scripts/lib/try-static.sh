#!/usr/bin/env bash
# Runs the static dlock in a root that has only BusyBox, and links it again: try-static.sh FOLDER
#
# FOLDER is the output of scripts/package. Needs root and apt. The checks are in try_static.py.
set -euo pipefail
source "$(dirname "$0")/help.sh"
packages=$(realpath "${1:?usage: try-static.sh FOLDER}")
cd "$(dirname "$0")/../.."
checkout=$PWD
source scripts/lib/requirements.sh
for program in redis-server openssl python3; do require_command $program $program >&2; done
require_command cc gcc >&2
require_command ld.lld lld >&2
require_command java default-jre-headless >&2
require_file /usr/share/java/zookeeper.jar libzookeeper-java >&2
require_postgres >&2
require_kubernetes_tests >&2

work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
cd "$work"
umask 022

if ! apt-get download -qq busybox-static 2>/dev/null; then
    update_package_lists
    apt-get download -qq busybox-static
fi
dpkg-deb --extract busybox-static_*.deb busybox
mkdir -p root/{bin,dev,etc,proc,run}
mkdir -m 1777 root/tmp
mknod -m 666 root/dev/null c 1 3
cp "$(find busybox -type f -path '*/bin/busybox')" root/bin/
for program in $(root/bin/busybox --list); do [ -e "root/bin/$program" ] || ln -s busybox "root/bin/$program"; done
tar -xzf "$packages"/static/dlock-static-*.tar.gz -C root
tar -xzf "$packages"/dlock-*.tar.gz usr/local/bin/dlock

PYTHONPATH=$checkout python3 -B "$checkout/scripts/lib/try_static.py" "$work/root" "$work/usr/local/bin/dlock"

# The steps of the archive's README, with a glibc in which one function differs.
tar -xzf "$packages"/static/dlock-relink-*.tar.gz
cd dlock-relink
cc -x c -fPIE -c -o gethostname.o - <<'END_OF_SOURCE'
#include <stdio.h>
int __gethostname(char *name, size_t size) { return snprintf(name, size, "changed-glibc") < 0; }
int gethostname(char *name, size_t size) { return __gethostname(name, size); }
END_OF_SOURCE
ar r "$(find . -name libc.a)" gethostname.o
ld.lld @response.txt
holder=$(./dlock run --store "$work/locks" job -- ./dlock status --store "$work/locks" job) || true
if [[ $holder != *changed-glibc* ]]; then
    echo "scripts/lib/try-static.sh: dlock does not use the changed glibc: $holder" >&2
    exit 1
fi
echo "ok: dlock can be linked with a changed glibc"
