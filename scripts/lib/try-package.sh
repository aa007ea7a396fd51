#!/usr/bin/env bash
# Installs, upgrades and removes a Debian package of dlock in a Debian that has nothing else: try-package.sh FILE.deb
#
# Needs root. The Debian comes from where this machine has its packages from.
set -euo pipefail
source "$(dirname "$0")/help.sh"
package=$(realpath "$1")
cd "$(dirname "$0")/../.."
source scripts/lib/requirements.sh
source scripts/lib/expect.sh
require_command debootstrap debootstrap >&2

work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT
root=$work/root
# shellcheck disable=SC2016   # apt fills them in
read -r mirror release < <(apt-get indextargets --format '$(REPO_URI) $(RELEASE)' 'Created-By: Packages')
debootstrap --variant=minbase "$release" "$root" "$mirror" >"$work/log" || {
    tail -n 20 "$work/log" >&2
    exit 1
}

within() { unshare --mount --pid --fork --root "$root" --mount-proc env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"; }
# All files, without those of dpkg itself, and what ends with the system.
files() {
    (cd "$root" && find . \( -path ./proc -o -path ./run -o -path ./tmp -o -path ./var/lib/dpkg -o -path ./var/log \) -prune -o -print | sort)
}

files >"$work/before"
cp "$package" "$root/tmp/dlock.deb"
within dpkg --install /tmp/dlock.deb
expect_equal "dlock runs a command" "$(within dlock run hello -- printenv DLOCK_NAME)" hello
expect_equal "bash knows its completions" \
    "$(within bash -c '. /usr/share/bash-completion/completions/dlock; complete -p dlock')" "complete -o filenames -F _dlock dlock"

# What was set up stays through an upgrade, and through a removal.
echo file:///var/lib/locks >"$root/etc/dlock/store"
echo COMMAND=true >"$root/etc/dlock/jobs/report"
dpkg-deb --raw-extract "$package" "$work/next"
sed -i 's/^Version: .*/&+next/' "$work/next/DEBIAN/control"
echo '# More.' >>"$work/next/etc/dlock/store.example"
dpkg-deb -Znone --root-owner-group --build "$work/next" "$root/tmp/next.deb" >/dev/null
within dpkg --install /tmp/next.deb
expect_equal "an upgrade leaves the store" "$(within dlock run hello -- printenv DLOCK_HELD_STORE)" file:///var/lib/locks
expect_equal "an upgrade brings the new example" "$(tail -n 1 "$root/etc/dlock/store.example")" '# More.'
rm -r "$root/var/lib/locks"

within dpkg --remove dlock
expect_equal "removed, it leaves its settings" "$(files | comm -13 "$work/before" -)" "./etc/dlock
./etc/dlock/jobs
./etc/dlock/jobs/report
./etc/dlock/store
./etc/dlock/store.example"
within dpkg --purge dlock
expect_equal "purged, it leaves nothing" "$(files | comm -13 "$work/before" -)" ""
echo "the package can be installed, upgraded and removed"
