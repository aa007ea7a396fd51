#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Replaces the primary of a Sentinel group without losing a write. maintenance.md explains the steps.
#
#     sentinel-failover.sh NAME SENTINEL-HOST [SENTINEL-PORT]
#
# It needs redis-cli 6.2 or later, which takes a password from REDISCLI_AUTH. Add other options, such as those for TLS, to
# the two functions below.
set -eu

name=${1:?the name of the primary is missing}
sentinel_host=${2:?the host of a sentinel is missing}
sentinel_port=${3:-26379}

sentinel() { redis-cli -e --raw -h "$sentinel_host" -p "$sentinel_port" SENTINEL "$@"; }
old_primary() { redis-cli -e --raw -h "$old_host" -p "$old_port" "$@"; }

fail() {
    echo "$1" >&2
    exit 1
}

cancel() {
    trap '' HUP INT TERM
    old_primary CLIENT UNPAUSE >/dev/null
    fail "$1 Nothing has changed."
}

# Prints one field of what the sentinel knows of the primary.
field() { sentinel MASTER "$name" | sed -n "/^$1\$/{n;p;}"; }

# Runs a command until it succeeds, for about so many seconds.
within() {
    attempts=$(($1 * 10))
    until "$2"; do
        attempts=$((attempts - 1))
        [ "$attempts" -gt 0 ] || return 1
        sleep 0.1
    done
}

# ROLE prints the role and the offset, and then the host, port and offset of each connected replica.
replicas_have_caught_up() {
    count=$(old_primary ROLE | awk 'NR == 2 { offset = $1 } NR > 2 && NR % 3 == 2 && $1 == offset { n++ } END { print n + 0 }')
    [ "$count" = "$replica_count" ]
}

# The sentinel names a replica only after it has seen its promotion.
has_new_primary() {
    address=$(sentinel GET-MASTER-ADDR-BY-NAME "$name") || return 1
    new_host=$(echo "$address" | sed -n 1p)
    new_port=$(echo "$address" | sed -n 2p)
    [ -n "$new_port" ] && [ "$new_host $new_port" != "$old_host $old_port" ]
}

sentinel MASTER "$name" >/dev/null || fail "The sentinel $sentinel_host:$sentinel_port cannot be asked about $name."
[ "$(field flags)" = master ] || fail "The sentinel knows no healthy primary $name, or a failover is in progress."
old_host=$(field ip)
old_port=$(field port)
replica_count=$(field num-slaves)

# 1. Stop all writes. The pause must outlast the failover: step 4 ends it.
trap 'cancel "Interrupted."' HUP INT TERM
old_primary CLIENT PAUSE 600000 WRITE >/dev/null

# 2. Wait for every replica, since the sentinel may choose any of them.
within 3 replicas_have_caught_up || cancel "Not all $replica_count replicas are connected and up to date."

# 3. Promote a replica. That cannot be taken back, so no signal may keep the script from step 4.
trap '' HUP INT TERM
advice="$old_host:$old_port stays paused for ten minutes. Wait until no failover is in progress. If the sentinel then names"
advice="$advice another primary, send REPLICAOF HOST PORT to $old_host:$old_port. Then send it CLIENT UNPAUSE."
# Warnings of redis-cli about a password come before the reply.
reply=$(sentinel FAILOVER "$name" 2>&1 | grep . | tail -n 1)
case $reply in
    OK) ;;
    NOGOODSLAVE* | NOPERM*) cancel "The sentinel refuses the failover: $reply." ;;
    *) fail "The sentinel has not confirmed the failover: $reply. $advice" ;;
esac
within 200 has_new_primary || fail "The sentinel names no new primary. $advice"

# 4. Demote the old primary before it accepts writes again.
old_primary REPLICAOF "$new_host" "$new_port" >/dev/null || fail "The old primary has not been demoted. $advice"
old_primary CLIENT UNPAUSE >/dev/null || fail "The pause has not ended. $advice"
# Sentinels do this too, so that a restart keeps the role. It fails on a server without a configuration file.
old_primary CONFIG REWRITE >/dev/null 2>&1 || true
echo "The primary is now $new_host:$new_port."
