#!/usr/bin/env bash
# Packs the tarball of the static dlock into an OCI archive: make-image.sh TARBALL VERSION ARCHIVE
#
# All other files come from fresh packages of this distribution, so that no local certificate gets into the image.
set -euo pipefail
source "$(dirname "$0")/help.sh"
tarball=$(realpath "$1") version=$2 archive=$(realpath -m "$3")
cd "$(dirname "$0")/../.."
source scripts/lib/requirements.sh
require_command umoci umoci >&2
umask 022

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
packages=(libc6 busybox ca-certificates tzdata)
if ! apt-get download -qq "${packages[@]}" 2>/dev/null; then
    as_root apt-get update -qq
    apt-get download -qq "${packages[@]}"
fi

mkdir -p root/{etc/ssl/certs,proc,dev,home/dlock}
mkdir -m 1777 root/tmp
for folder in bin lib lib64; do
    mkdir -p "root/usr/$folder"
    ln -s "usr/$folder" "root/$folder"
done
for package in ./*.deb; do dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C root; done
tar -xzf "$tarball" -C root usr/local/bin/dlock usr/local/share/doc/dlock/copyright
awk 1 root/usr/share/ca-certificates/mozilla/*.crt >root/etc/ssl/certs/ca-certificates.crt
rm -rf root/usr/lib/*/gconv root/usr/share/{ca-certificates,man,zoneinfo/right}
for program in $(root/bin/busybox --list); do [ -e "root/bin/$program" ] || ln -s busybox "root/bin/$program"; done
printf '%s\n' root:x:0:0::/:/bin/sh dlock:x:65532:65532::/home/dlock:/bin/sh >root/etc/passwd
printf '%s\n' root:x:0: dlock:x:65532: >root/etc/group

epoch=${SOURCE_DATE_EPOCH:-$(date +%s)}
pack() { tar --sort=name --numeric-owner --mtime="@$epoch" --owner="$1" --group="$1" "${@:2}"; }
pack 0 -C root --exclude=./home/dlock -cf layer.tar .
pack 65532 -C root -rf layer.tar ./home/dlock

image=layout:${version//\~/-} created=$(date -u -d "@$epoch" +%FT%TZ)
umoci init --layout layout
umoci new --image "$image"
umoci raw add-layer --history.created "$created" --image "$image" layer.tar
umoci config --no-history --image "$image" --created "$created" \
    --config.user 65532:65532 --config.workingdir /home/dlock --config.entrypoint dlock \
    --config.env PATH=/usr/local/bin:/usr/bin --config.label "org.opencontainers.image.version=$version"
umoci gc --layout layout
pack 0 --mode=a+rX -C layout -cf "$archive" blobs index.json oci-layout
