#!/usr/bin/env bash
# Packs the JavaScript client, without dlock: make-npm-tarball.sh FOLDER
#
# The tarball also has a CommonJS entry, for Jest and Node 18. esbuild generates it from the modules.
set -euo pipefail
source "$(dirname "$0")/help.sh"
output=$(realpath "$1")
cd "$(dirname "$0")/../.."
source scripts/lib/requirements.sh

# Debian's npm brings hundreds of packages, too many to install for someone who only wants dlock.
if ! command -v npm >/dev/null 2>&1; then
    echo "missing: npm. Install it if you want the tarball of the JavaScript client." >&2
    exit 1
fi
require_command esbuild esbuild >&2

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -r Clients/JavaScript/. LICENSE "$work/"
cd "$work"

# CommonJS has no import.meta. Only src/find-dlock.js reads it, and finds dlock without it.
esbuild mod.js --bundle --platform=node --target=node18 --format=cjs --log-level=warning \
    --define:globalThis.isLocksModCjs=true --banner:js='"use strict";' --outfile=mod.cjs
cp mod.d.ts mod.d.cts

# A checkout has neither file, so only the tarball's manifest names them. It does not depend on the packages of
# make-npm-binary.sh: while their names are not registered, npm would install whatever a stranger publishes under them.
node - <<'END_OF_SCRIPT'
const fs = require("node:fs");
const manifest = JSON.parse(fs.readFileSync("package.json", "utf8"));
manifest.main = "./mod.cjs";
manifest.exports["."] = { require: { types: "./mod.d.cts", default: "./mod.cjs" }, ...manifest.exports["."] };
manifest.files.push("mod.cjs", "mod.d.cts");
fs.writeFileSync("package.json", JSON.stringify(manifest, null, 2) + "\n");
END_OF_SCRIPT

npm pack --offline --loglevel=error --pack-destination "$output" >/dev/null
