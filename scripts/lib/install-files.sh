#!/usr/bin/env bash
# Lays a built dlock and all that belongs to it below a folder: install-files.sh DLOCK FOLDER PREFIX [NOTICE...]
#
# DLOCK is the program, PREFIX is /usr for packages of a distribution and /usr/local for other ways to install. Each
# NOTICE is a file that is appended to the copyright.
set -euo pipefail
source "$(dirname "$0")/help.sh"
binary=$(realpath "$1") root=$(realpath -m "$2") prefix=$3
notices=()
for notice in "${@:4}"; do notices+=("$(realpath "$notice")"); done
cd "$(dirname "$0")/../.."
umask 022

# put FILE: standard input becomes that file.
put() {
    mkdir -p "$(dirname "$root$1")"
    cat >"$root$1"
}

share=$prefix/share documentation=$prefix/share/doc/dlock
# Debian keeps the first of these folders for its packages; other systems know the second one.
case $prefix in
    /usr) zsh=$share/zsh/vendor-completions ;;
    *) zsh=$share/zsh/site-functions ;;
esac

install -D -m 755 "$binary" "$root$prefix/bin/dlock"
gzip -9n <docs/man/dlock.1 | put "$share/man/man1/dlock.1.gz"
"$binary" --generate-completion-script bash | put "$share/bash-completion/completions/dlock"
"$binary" --generate-completion-script zsh | put "$zsh/_dlock"
"$binary" --generate-completion-script fish | put "$share/fish/vendor_completions.d/dlock.fish"
sed "s,/usr/bin/dlock,$prefix/bin/dlock," scripts/lib/package/dlock@.service | put "$prefix/lib/systemd/system/dlock@.service"
put /etc/dlock/store.example <scripts/lib/package/store.example
mkdir -p "$root/etc/dlock/jobs"
gzip -9n <CHANGELOG.md | put "$documentation/changelog.gz"
cat scripts/lib/package/copyright .build/checkouts/*/NOTICE.txt "${notices[@]}" | put "$documentation/copyright"
