#!/bin/sh
# A deployment in steps, each of which could be a job of its own on a machine of its own: pass $lease on as a variable or an artifact.
# Needs a store whose locks outlive a process: DLOCK_STORE=redis://db1, or PostgreSQL.
set -eu

lease=
trap 'dlock release --if-held "$lease"' EXIT
trap 'exit 129' HUP; trap 'exit 130' INT; trap 'exit 143' TERM    # not every shell leaves by EXIT when a signal ends it
lease=$(dlock acquire deployment --ttl 10m --wait 30m --label "pipeline ${PIPELINE:-by hand}")

# A step may take longer than --ttl. If the lock is lost, it is stopped, and the exit code is 80.
dlock run --lease "$lease" -- ./build.sh
dlock run --lease "$lease" -- ./upload.sh
dlock run --lease "$lease" -- ./switch.sh
