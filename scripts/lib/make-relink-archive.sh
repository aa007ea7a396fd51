#!/usr/bin/env bash
# Packs what a user needs to link the static dlock with another glibc: make-relink-archive.sh INPUTS COPYRIGHT ARCHIVE
#
# INPUTS is dlock-relink.tar of `scripts/build-release --static`. It has all files that the linker read, and its arguments.
set -euo pipefail
source "$(dirname "$0")/help.sh"
inputs=$(realpath "$1") copyright=$(realpath "$2") archive=$(realpath -m "$3")
cd "$(dirname "$0")/../.."
umask 022

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tar -xf "$inputs" -C "$work"
install -m 644 scripts/lib/package/relink-readme "$work/dlock-relink/README"
install -m 644 "$copyright" "$work/dlock-relink/copyright"
install -m 644 LICENSE "$work/dlock-relink/"
tar --sort=name --owner=0 --group=0 --numeric-owner --mtime="@${SOURCE_DATE_EPOCH:-$(date +%s)}" -C "$work" -cf - dlock-relink |
    gzip -n >"$archive"
