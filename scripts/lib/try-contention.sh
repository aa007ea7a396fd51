#!/usr/bin/env bash
# Lets ten dlock processes contend for a counter, and kills a holder: try-contention.sh DLOCK
#
# For CI on macOS, where the integration tests do not run. It needs only Bash 3.2 and the basic utilities.
set -euo pipefail
source "$(dirname "$0")/help.sh"
source "$(dirname "$0")/expect.sh"
dlock=${1:?usage: try-contention.sh DLOCK}

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
export DLOCK_STORE=$folder/locks
export COUNTER=$folder/counter LOG=$folder/log

# Without a lock, the pause between the read and the write loses updates.
# shellcheck disable=SC2016  # The command's shell expands it.
increment='count=$(cat "$COUNTER"); sleep 0.1; echo $((count + 1)) >"$COUNTER"'
echo 0 >"$COUNTER"
contenders=()
for _ in {1..10}; do
    "$dlock" run --quiet --wait 2m counter -- sh -c "$increment" &
    contenders+=($!)
done
failures=0
for contender in "${contenders[@]}"; do
    wait "$contender" || failures=$((failures + 1))
done
[ "$failures" = 0 ] || fail "$failures of 10 jobs have failed"
[ "$(cat "$COUNTER")" = 10 ] || fail "10 jobs have counted to $(cat "$COUNTER")"
echo "10 jobs have counted to 10"

# The first command writes until it is killed, or until the folder is removed.
# shellcheck disable=SC2016
first='while echo first >>"$LOG"; do sleep 0.05; done'
# shellcheck disable=SC2016
second='echo second >>"$LOG"; sleep 1'
"$dlock" run --quiet job -- sh -c "$first" &
holder=$!
for _ in {1..1200}; do
    [ ! -s "$LOG" ] || break
    sleep 0.1
done
kill -9 "$holder"
# This hides the shell's report of the kill.
wait "$holder" 2>/dev/null || true
[ -s "$LOG" ] || fail "the first holder has not started"
"$dlock" run --quiet --wait 2m job -- sh -c "$second" || fail "after kill -9, the next job has failed"
[ "$(tail -n 1 "$LOG")" = second ] || fail "after kill -9, the command has run beside the next holder"
echo "after kill -9, the command has ended and the next job has run"
