#!/usr/bin/env bash
# Packs the static dlock as the npm package of this platform: make-npm-binary.sh DLOCK COPYRIGHT FOLDER
#
# The client finds it by its name. COPYRIGHT has the notices of the libraries in dlock.
set -euo pipefail
source "$(dirname "$0")/help.sh"
binary=$(realpath "$1") copyright=$(realpath "$2") output=$(realpath "$3")
cd "$(dirname "$0")/../.."
version=$(node --print 'require("./Clients/JavaScript/package.json").version')
processor=$(node --print process.arch)

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
install -D -m 755 "$binary" "$work/bin/dlock"
install -m 644 "$copyright" "$work/bin/copyright"
install -m 644 LICENSE "$work/"
cd "$work"

# `bin` names dlock itself: a script in between would not pass on each signal and descriptor.
# With `preferUnplugged`, Yarn unpacks the package, so that dlock can be executed.
cat >package.json <<END_OF_MANIFEST
{
  "name": "swift-distributed-locks-linux-$processor",
  "version": "$version",
  "description": "The static dlock for the package swift-distributed-locks",
  "license": "Apache-2.0 AND LGPL-2.1-or-later",
  "os": ["linux"],
  "cpu": ["$processor"],
  "bin": { "dlock": "bin/dlock" },
  "files": ["bin"],
  "preferUnplugged": true
}
END_OF_MANIFEST

npm pack --offline --loglevel=error --pack-destination "$output" >/dev/null
