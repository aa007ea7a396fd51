#!/usr/bin/env bash
# Packs the JavaScript client, without dlock: make-npm-tarball.sh FOLDER
set -euo pipefail
output=$(realpath "$1")
cd "$(dirname "$0")/../.."

# Debian's npm brings hundreds of packages, too many to install for someone who only wants dlock.
if ! command -v npm >/dev/null 2>&1; then
    echo "missing: npm. Install it if you want the tarball of the JavaScript client." >&2
    exit 1
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -r Clients/JavaScript/. LICENSE "$work/"
cd "$work"
npm pack --offline --loglevel=error --pack-destination "$output" >/dev/null
