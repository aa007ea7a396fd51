#!/usr/bin/env bash
# Installs the clients outside the checkout, and runs their examples: try-clients.sh FOLDER [STORE]
#
# FOLDER is the output of scripts/package. The installation from a git URL takes the last commit.
set -euo pipefail
source "$(dirname "$0")/help.sh"
packages=$(realpath "${1:?usage: try-clients.sh FOLDER [STORE]}")
cd "$(dirname "$0")/../.."
checkout=$PWD
source scripts/lib/requirements.sh
source scripts/lib/expect.sh
require_command npm npm >&2
require_test_packages >&2   # Deno
node=$(node --print process.execPath)
deno=$checkout/.venv/bin/deno

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
store=${2:-file://$work/locks}
cp Examples/python/worker.py Examples/deno/classic.js "$work/"
cd "$work"
tar -xzf "$packages"/dlock-*.tar.gz usr/local/bin/dlock

# Neither finds a dlock or a client that this machine has installed.
with_dlock() { env -i HOME="$work" PATH="$work/usr/local/bin" DENO_NO_UPDATE_CHECK=1 "$@"; }
without_dlock() { env -i HOME="$work" PATH="$work/nothing" DENO_NO_UPDATE_CHECK=1 "$@"; }

python3 -m venv venv
pip=(venv/bin/pip --quiet --disable-pip-version-check)
worker=(venv/bin/python worker.py "$store")

"${pip[@]}" install --no-index "$packages"/*.whl
# The wheel brings dlock.
expect 0 'wrote the balance 30' without_dlock "${worker[@]}"
# The module runs that dlock.
expect 0 free without_dlock venv/bin/python -m distributed_locks status --store "$store" nothing
"${pip[@]}" uninstall --yes swift-distributed-locks

# pip takes this wheel only for musl, unless it is told the platform.
"${pip[@]}" install --no-index --platform "musllinux_1_1_$(uname -m)" --only-binary :all: --target musl "$packages"/static/*.whl
# The musllinux wheel brings dlock.
expect 0 'wrote the balance 30' without_dlock PYTHONPATH=musl "${worker[@]}"
# That wheel declares the license of glibc.
expect 0 'AND LGPL-2.1-or-later' grep '^License-Expression:' musl/*.dist-info/METADATA

"${pip[@]}" install "git+file://$checkout#subdirectory=Clients/Python"
# From a git URL, Python finds dlock on PATH.
expect 0 'wrote the balance 30' with_dlock "${worker[@]}"
# Without dlock, Python says what to install.
expect 1 Install without_dlock "${worker[@]}"

echo '{ "type": "module" }' >package.json
npm=(npm install --offline --no-audit --ignore-scripts --loglevel=error)
"${npm[@]}" "$packages"/swift-distributed-locks-[0-9]*.tgz >/dev/null
# Node runs the tarball.
expect 0 'Released the lock' with_dlock "$node" classic.js "$store"
# Deno runs the tarball.
expect 0 'Released the lock' with_dlock "$deno" run --allow-run=dlock classic.js "$store"
echo 'new (require("swift-distributed-locks").Locks)(process.argv[2]).withLock("a", () => console.log("has the lock"));' >old.cjs
# Node requires the tarball.
expect 0 'has the lock' with_dlock "$node" old.cjs "$store"
# Without dlock, Node says what to install.
expect 1 Install without_dlock "$node" classic.js "$store"

"${npm[@]}" "$packages"/*.tgz >/dev/null
packaged=$(echo node_modules/swift-distributed-locks-linux-*/bin/dlock)
# npm brings the command.
expect 0 'ran under the lock' without_dlock node_modules/.bin/dlock run --store "$store" a -- /bin/echo ran under the lock
# npm brings dlock for Node.
expect 0 'Released the lock' without_dlock "$node" classic.js "$store"
# npm brings dlock for require.
expect 0 'has the lock' without_dlock "$node" old.cjs "$store"
# npm brings dlock for Deno.
expect 0 'Released the lock' without_dlock "$deno" run --allow-run="$packaged" classic.js "$store"
# A permission for both works without dlock.
expect 0 'Released the lock' \
    without_dlock "$deno" run --allow-run="dlock,$packaged" classic.js "$store"
# npm installs it again from its lock file.
expect 0 'added 2 packages' npm ci --offline --no-audit
# Deno names the permission.
expect 1 "allow-run=$(realpath "$packaged")" without_dlock "$deno" run --no-prompt classic.js "$store"

# From here on, only the dlock on PATH works.
cp /bin/false "$packaged"
# Node prefers dlock on PATH.
expect 0 'Released the lock' with_dlock "$node" classic.js "$store"
# Deno prefers dlock on PATH.
expect 0 'Released the lock' with_dlock "$deno" run --allow-run="dlock,$packaged" classic.js "$store"
echo "the wheels and the npm tarballs can be installed, and run the examples"
