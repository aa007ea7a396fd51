#!/usr/bin/env bash
# Unpacks an image of dlock, and runs it as its user: try-image.sh ARCHIVE. Needs root.
set -euo pipefail
source "$(dirname "$0")/help.sh"
archive=$(realpath "$1")
cd "$(dirname "$0")/../.."
source scripts/lib/requirements.sh
source scripts/lib/expect.sh
for program in umoci redis-server openssl python3; do require_command $program $program >&2; done

work=$(mktemp -d) server=''
trap '[ -z "$server" ] || kill "$server"; rm -rf --one-file-system "$work"' EXIT
cd "$work"
mkdir layout
tar -xf "$archive" -C layout
umoci unpack --image "layout:$(umoci list --layout layout)" bundle
root=$work/bundle/rootfs
mknod -m 666 "$root/dev/null" c 1 3
read -r user line < <(python3 -c '
import json
process = json.load(open("bundle/config.json"))["process"]
print(process["user"]["uid"], *process["env"], *process["args"])')
read -r -a entry <<<"$line"

# in_image ARGUMENT...: runs the image's entry point as its user.
in_image() {
    unshare --mount --pid --fork --root "$root" --mount-proc --setuid "$user" --setgid "$user" /bin/env -i "${entry[@]}" "$@"
}

openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout key -out cert 2>/dev/null
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
redis-server --bind 127.0.0.1 --port 0 --tls-port "$port" --tls-cert-file cert --tls-key-file key --tls-auth-clients no \
    --save '' --appendonly yes >redis.log &
server=$!

job=(run --store "rediss://127.0.0.1:$port" --once-each month --zone Europe/Berlin report -- id)
expect 0 'uid=65532(dlock)' in_image run hello -c id
expect 69 'certificate is not trusted' in_image "${job[@]}"
# The image's own bundle is what dlock trusts.
cat cert >>"$root/etc/ssl/certs/ca-certificates.crt"
expect 0 'uid=65532(dlock)' in_image "${job[@]}"
expect 0 'has already run' in_image "${job[@]}"
# Kubernetes can run the image as any user.
user=4242
expect 0 DLOCK_HELD_STORE=file:///tmp/dlock-4242 in_image run hello -- env
echo "the image locks over TLS, knows time zones, and does not run as root"
