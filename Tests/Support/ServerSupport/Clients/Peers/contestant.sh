#!/bin/sh
# What contestant.py does, with `dlock run` and `dlock lead`: contestant.sh once|job|lead NAME FOLDER LABEL PERIOD_MS TTL_MS
#
# The commands under the lock are this script again, in the roles `run` and `term`.
set -eu
role=$1
shift
name=$1 folder=$2 label=$3 period=${4}ms ttl=${5}ms
step=0.2

record() { echo "$*" >>"$folder/log"; }

milliseconds() { date --date "$1" +%s%3N; }

# A KILL of this shell is also one of dlock.
attempt() { setpriv --pdeathsig KILL "$DLOCK" run --once-per "$period" --ttl "$ttl" "$name" -- sh "$0" run "$@"; }

case $role in
    once)
        attempt "$@"
        ;;
    job)
        echo ready
        while true; do
            attempt "$@" || echo "dlock run has exited with $?" >&2
            # Longer than a step, since each attempt starts a process.
            sleep 0.5
        done
        ;;
    lead)
        echo ready
        exec "$DLOCK" lead --ttl "$ttl" --label "$label" "$name" -- sh "$0" term "$@"
        ;;
    run)
        record ran "$label" "$(milliseconds "$DLOCK_PERIOD_START")" "$(milliseconds "$DLOCK_PERIOD_END")"
        while [ -e "$folder/hang" ]; do
            record hangs "$label"
            sleep $step
        done
        ;;
    term)
        # A command cannot check its lease: dlock ends it in time.
        while true; do
            record leads "$label" "$DLOCK_TOKEN"
            sleep $step
        done
        ;;
esac
