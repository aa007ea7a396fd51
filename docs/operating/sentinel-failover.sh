#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Replaces the primary of a Sentinel group without losing a write. maintenance.md explains the steps.
#
#     sentinel-failover.sh NAME SENTINEL-HOST [SENTINEL-PORT]
#
# It needs redis-cli 6.2 or later. REDISCLI_AUTH has the password of the servers, and SENTINEL_PASSWORD that of the
# sentinels if it differs. Put other options, such as those for TLS, into `server_options` and `sentinel_options`.
# shellcheck disable=SC2317 # `ask` and `within` call functions by name.

# The script acts only on the servers, so it protects clients of every version.

# There is no `set -e`, since no error may end the script while the primary is paused.
set -u

# Further options of redis-cli, for example '--tls --cacert /etc/ssl/ca.pem'.
server_options=''
sentinel_options=''

case ${1-} in
-h | --help)
    sed -n '3,/^# shellcheck/{/^# shellcheck/!s/^# \{0,1\}//p;}' "$0"
    exit 0
    ;;
esac

name=${1:?the name of the primary is missing}
first_sentinel=${2:?the host of a sentinel is missing}:${3:-26379}
server_password=${REDISCLI_AUTH-}
sentinel_password=${SENTINEL_PASSWORD-}

# The address of the new primary, once a sentinel names one.
new=
# The sentinel that has got the request for the failover.
leader=
# Why the last command or check has failed.
problem=

# Each of these sends a command to HOST:PORT.
server() { cli "$server_options" "$@"; }
sentinel() (
    unset REDISCLI_AUTH
    [ -z "$sentinel_password" ] || export REDISCLI_AUTH="$sentinel_password"
    cli "$sentinel_options" "$@"
)

# The timeout keeps a frozen process from prolonging the pause. It sends ALRM, since the script may ignore TERM.
cli() (
    options=$1
    address=$2
    shift 2
    # shellcheck disable=SC2086 # The options are several words.
    set -- redis-cli $options -e --raw -h "${address%:*}" -p "${address##*:}" "$@"
    if command -v timeout >/dev/null; then set -- timeout -s ALRM 10 "$@"; fi
    exec "$@"
)

# Calls `server` or `sentinel`, and sets `reply`.
ask() {
    if reply=$("$@" 2>&1); then
        # redis-cli warns if it has a password that is not needed.
        reply=$(echo "$reply" | sed '/AUTH failed/d')
        return 0
    fi
    reply=$(echo "$reply" | tail -n 1)
    case $1:$reply in
        server:*AUTH*) problem="The server $2 needs a password. Set REDISCLI_AUTH to the right one." ;;
        sentinel:*AUTH*) problem="The sentinel $2 needs a password. Set SENTINEL_PASSWORD to the right one." ;;
        *) problem="A command to the $1 $2 has failed (${reply:-no answer})." ;;
    esac
    return 1
}

# Whether the last command has failed because its process no longer runs.
has_stopped() { echo "$reply" | grep -q 'Connection refused'; }

# Prints the address and one field of each server or sentinel in a sentinel's reply.
fields() {
    echo "$reply" | awk -v wanted="$1" '
        NR % 2 == 1 { key = $0; next }
        key == "ip" { host = $0 }
        key == "port" { port = $0 }
        key == wanted { print host ":" port, $0 }'
}

fail() {
    echo "$1" >&2
    exit 1
}

refuse() { fail "$1 Nothing has changed."; }

# Repeats a check until it succeeds, for about so many seconds. If that takes a while, it says what it waits for.
within() {
    start=$(date +%s)
    reported=
    until "$2"; do
        elapsed=$(($(date +%s) - start))
        [ "$elapsed" -le "$1" ] || return 1
        if [ "$elapsed" -ge 3 ] && [ "$problem" != "$reported" ]; then
            echo "$3 $problem" >&2
            reported=$problem
        fi
        sleep 0.1
    done
}

# A sentinel asks for roles every 10 s. If it still takes a replica for a primary, it undoes that replica's promotion.
sentinels_are_ready() {
    for member in $sentinels; do
        ask sentinel "$member" SENTINEL MASTER "$name" || return 1
        problem="The sentinel $member does not see $old as the healthy primary."
        [ "$(fields flags)" = "$old master" ] || return 1
        ask sentinel "$member" SENTINEL REPLICAS "$name" || return 1
        stray=$(fields role-reported | awk '$2 != "slave" { print $1; exit }')
        problem="The sentinel $member takes the replica $stray for a primary."
        [ -z "$stray" ] || return 1
    done
    # In TILT mode a sentinel accepts a failover, but delays it for up to 30 s. The user may lack the right to see that.
    ask sentinel "$first_sentinel" INFO sentinel || return 0
    problem="The sentinel $first_sentinel is in TILT mode."
    ! echo "$reply" | grep -q '^sentinel_tilt:1'
}

# ROLE prints the role and the offset, and then the host, port and offset of each connected replica.
replicas_are_connected() {
    ask server "$old" ROLE || return 1
    count=$(echo "$reply" | awk 'NR > 2 && NR % 3 == 2 { n++ } END { print n + 0 }')
    problem="Not all $replica_count replicas are connected."
    [ "$count" = "$replica_count" ]
}

replicas_have_caught_up() {
    ask server "$old" ROLE || return 1
    count=$(echo "$reply" | awk 'NR == 2 { offset = $1 } NR > 2 && NR % 3 == 2 && $1 == offset { n++ } END { print n + 0 }')
    problem="Not all $replica_count replicas are connected and up to date."
    [ "$count" = "$replica_count" ]
}

# A sentinel names a replica only after its promotion.
has_new_primary() {
    for member in $sentinels; do
        ask sentinel "$member" SENTINEL GET-MASTER-ADDR-BY-NAME "$name" || continue
        named=$(echo "$reply" | awk 'NR == 1 { host = $0 } NR == 2 { print host ":" $0 }')
        if [ -n "$named" ] && [ "$named" != "$old" ]; then
            new=$named
            return 0
        fi
    done
    return 1
}

no_failover_is_in_progress() {
    for member in $sentinels; do
        if ask sentinel "$member" SENTINEL MASTER "$name"; then
            problem="The sentinel $member has a failover in progress."
            case $(fields flags) in
                *failover_in_progress*) return 1 ;;
                "$old "*) ;;
                *) return 1 ;;
            esac
        elif [ "$member" = "$leader" ] && ! has_stopped; then
            problem="$problem That sentinel may still promote a replica."
            return 1
        fi
    done
}

# A replica that does not answer is no reason to wait: no sentinel names it, so no client uses it.
no_replica_is_primary() {
    for member in $replicas; do
        ask server "$member" ROLE || continue
        problem="The replica $member is a primary."
        [ "$reply" = "${reply#master}" ] || return 1
    done
}

ask_old_primary() {
    ask server "$old" "$@" && return 0
    if has_stopped; then fail "$old has stopped, so its pause is over. Check which primary the sentinels name."; fi
    return 1
}

demote_old_primary() {
    ask_old_primary ROLE || return 1
    # If REPLICAOF is refused, a sentinel or an operator can demote the server.
    [ "$reply" = "${reply#slave}" ] || return 0
    ask_old_primary REPLICAOF "${new%:*}" "${new##*:}" && return 0
    problem="$problem It must become a replica of $new."
    return 1
}

# The old primary may take writes only as a replica, which refuses them, or as the only primary. If a promotion stalls
# for longer than `down-after-milliseconds`, the sentinels take the paused primary for dead; this then waits for their
# failover.
end_pause() {
    if has_new_primary; then
        demote_old_primary || return 1
    else
        no_failover_is_in_progress || return 1
        no_replica_is_primary || return 1
    fi
    ask_old_primary CLIENT UNPAUSE
}

# Every path after step 1 ends here. The argument says what has gone wrong if there is no new primary.
finish() {
    trap '' HUP INT PIPE QUIT TERM
    advice="If the sentinels name another primary, send REPLICAOF HOST PORT to $old at once."
    within 600 end_pause "Waiting to end the pause of $old." || fail "The pause has expired. $problem $advice"
    [ -n "$new" ] || refuse "$1"
    # Sentinels do this too, so that a restart keeps the role. It fails on a server without a configuration file.
    ask server "$old" CONFIG REWRITE
    echo "The primary is now $new."
    exit 0
}

# 0. Check all sentinels, and that all replicas are connected, while the primary still takes writes. That can take 10 s
# after another failover.
trap 'refuse "Interrupted."' HUP INT TERM
if ! ask sentinel "$first_sentinel" SENTINEL MASTER "$name"; then
    # The sentinels may share the password of the servers.
    sentinel_password=${sentinel_password:-$server_password}
    ask sentinel "$first_sentinel" SENTINEL MASTER "$name" || refuse "$problem"
fi
old=$(fields flags | awk '$2 == "master" { print $1 }')
[ -n "$old" ] || refuse "The sentinel knows no healthy primary $name, or a failover is in progress."
ask sentinel "$first_sentinel" SENTINEL REPLICAS "$name" || refuse "$problem"
replicas=$(fields flags | awk '{ print $1 }')
replica_count=$(fields flags | grep -c .)
ask sentinel "$first_sentinel" SENTINEL SENTINELS "$name" || refuse "$problem"
# A sentinel that is down cannot disturb the failover.
sentinels="$first_sentinel $(fields flags | awk '$2 !~ /s_down|disconnected/ { print $1 }')"
ask server "$old" ROLE || refuse "$problem"
within 45 sentinels_are_ready "Waiting to begin." || refuse "$problem"
within 3 replicas_are_connected "Waiting to begin." || refuse "$problem"

# 1. Stop all writes. The pause must outlast the failover.
trap 'finish "Interrupted."' HUP INT QUIT TERM
# Ctrl-Z would stop the script, and leave the primary paused.
trap '' PIPE TSTP
if ! ask server "$old" CLIENT PAUSE 600000 WRITE; then
    case $reply in
        ERR* | NOPERM*) refuse "$problem" ;;
        *) finish "$problem" ;;
    esac
fi

# 2. Wait for every replica, since the sentinel may choose any of them.
within 3 replicas_have_caught_up "Waiting with $old paused." || finish "$problem"

# 3. Promote a replica. That cannot be taken back, so no signal may keep the script from step 4.
trap '' HUP INT QUIT TERM
leader=$first_sentinel
ask sentinel "$leader" SENTINEL FAILOVER "$name" || finish "$problem"

# 4. Demote the old primary, and end its pause.
finish "The sentinel has not completed the failover."
