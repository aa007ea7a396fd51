#!/usr/bin/env bash
# Packs the Python client and dlock into a wheel: make-wheel.sh DLOCK COPYRIGHT FOLDER [TAG]
#
# COPYRIGHT has the notices of the libraries in dlock. TAG is the wheel's platform; by default, the oldest manylinux that fits.
# A musllinux TAG is for the static dlock.
set -euo pipefail
source "$(dirname "$0")/help.sh"
binary=$(realpath "$1") copyright=$(realpath "$2") output=$(realpath "$3") tag=${4:-}
cd "$(dirname "$0")/../.."
source scripts/lib/requirements.sh
require_python_packages .venv-package build==1.6.1 auditwheel==6.8.2 patchelf==0.19.3.0 wheel==0.48.0 >&2
PATH=$PWD/.venv-package/bin:$PATH
umask 022

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -r Clients/Python "$work/source"
cp LICENSE "$work/source/"
install -D -m 755 "$binary" "$work/source/distributed_locks/bin/dlock"
install -m 644 "$copyright" "$work/source/distributed_locks/bin/copyright"

# The static dlock contains glibc.
if [[ $tag = musllinux_* ]]; then
    sed -i -E 's/^license = "(.*)"$/license = "\1 AND LGPL-2.1-or-later"/' "$work/source/pyproject.toml"
fi

# Prints a command's output only if it fails.
quietly() {
    "$@" >"$work/log" 2>&1 && return
    cat "$work/log" >&2
    return 1
}

quietly python -m build --wheel --outdir "$work" "$work/source"
# That wheel claims to run anywhere.
if [ -z "$tag" ]; then
    # auditwheel reads what dlock needs, and gives it the oldest manylinux tag that is true.
    quietly auditwheel repair --wheel-dir "$output" "$work"/*.whl
else
    quietly wheel tags --remove --platform-tag "$tag" "$work"/*.whl
    install -m 644 "$work"/*.whl "$output/"
fi
