#!/usr/bin/env bash
# Installs the clients outside the checkout, and runs their examples: try-clients.sh FOLDER [STORE]
#
# FOLDER is the output of scripts/package. The installation from a git URL takes the last commit.
set -euo pipefail
packages=$(realpath "${1:?usage: try-clients.sh FOLDER [STORE]}")
cd "$(dirname "$0")/../.."
checkout=$PWD
source scripts/lib/requirements.sh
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

# expect WHAT STATUS TEXT COMMAND...: the command prints the text, and exits with the status.
expect() {
    local what=$1 wanted=$2 text=$3 status=0
    shift 3
    "$@" >output 2>&1 || status=$?
    if [ "$status" = "$wanted" ] && grep -qiF "$text" output; then
        echo "ok: $what"
        return
    fi
    echo "scripts/lib/try-clients.sh: $what: expected status $wanted and '$text', but got $status and:" >&2
    cat output >&2
    exit 1
}

python3 -m venv venv
pip=(venv/bin/pip --quiet --disable-pip-version-check)
worker=(venv/bin/python worker.py "$store")

"${pip[@]}" install --no-index "$packages"/*.whl
expect "the wheel brings dlock" 0 'wrote the balance 30' without_dlock "${worker[@]}"
"${pip[@]}" uninstall --yes swift-distributed-locks

# pip takes this wheel only for musl, unless it is told the platform.
"${pip[@]}" install --no-index --platform "musllinux_1_1_$(uname -m)" --only-binary :all: --target musl "$packages"/static/*.whl
expect "the musllinux wheel brings dlock" 0 'wrote the balance 30' without_dlock PYTHONPATH=musl "${worker[@]}"
expect "that wheel declares the license of glibc" 0 'AND LGPL-2.1-or-later' grep '^License-Expression:' musl/*.dist-info/METADATA

"${pip[@]}" install "git+file://$checkout#subdirectory=Clients/Python"
expect "from a git URL, Python finds dlock on PATH" 0 'wrote the balance 30' with_dlock "${worker[@]}"
expect "without dlock, Python says what to install" 1 install without_dlock "${worker[@]}"

echo '{ "type": "module" }' >package.json
npm=(npm install --offline --no-audit --ignore-scripts --loglevel=error)
"${npm[@]}" "$packages"/swift-distributed-locks-[0-9]*.tgz >/dev/null
expect "Node runs the tarball" 0 'Released the lock' with_dlock "$node" classic.js "$store"
expect "Deno runs the tarball" 0 'Released the lock' with_dlock "$deno" run --allow-run=dlock classic.js "$store"
echo 'new (require("swift-distributed-locks").Locks)(process.argv[2]).withLock("a", () => console.log("has the lock"));' >old.cjs
expect "Node requires the tarball" 0 'has the lock' with_dlock "$node" old.cjs "$store"
expect "without dlock, Node says what to install" 1 install without_dlock "$node" classic.js "$store"

"${npm[@]}" "$packages"/*.tgz >/dev/null
packaged=$(echo node_modules/swift-distributed-locks-linux-*/bin/dlock)
expect "npm brings dlock for Node" 0 'Released the lock' without_dlock "$node" classic.js "$store"
expect "npm brings dlock for require" 0 'has the lock' without_dlock "$node" old.cjs "$store"
expect "npm brings dlock for Deno" 0 'Released the lock' without_dlock "$deno" run --allow-run="$packaged" classic.js "$store"
expect "a permission for both works without dlock" 0 'Released the lock' \
    without_dlock "$deno" run --allow-run="dlock,$packaged" classic.js "$store"
expect "npm installs it again from its lock file" 0 'added 2 packages' npm ci --offline --no-audit
expect "Deno names the permission" 1 "allow-run=$(realpath "$packaged")" without_dlock "$deno" run --no-prompt classic.js "$store"

# From here on, only the dlock on PATH works.
cp /bin/false "$packaged"
expect "Node prefers dlock on PATH" 0 'Released the lock' with_dlock "$node" classic.js "$store"
expect "Deno prefers dlock on PATH" 0 'Released the lock' with_dlock "$deno" run --allow-run="dlock,$packaged" classic.js "$store"
