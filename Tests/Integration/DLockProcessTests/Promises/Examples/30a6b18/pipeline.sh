#!/bin/sh
# A deployment in steps, each of which could be a job of its own on a machine of its own: pass $lease on as a variable or an artifact.
# Needs a store whose locks outlive a process: DLOCK_STORE=redis://db1
set -eu

lease=$(dlock acquire deployment --ttl 10m --wait 30m --label "pipeline ${PIPELINE:-by hand}")
trap 'dlock release "$lease"' EXIT
trap 'exit 129' HUP; trap 'exit 130' INT; trap 'exit 143' TERM    # not every shell leaves by EXIT when a signal ends it

./build.sh
dlock renew "$lease"

./upload.sh
dlock check --quiet "$lease"    # right before the step that must not happen beside another deployment

./switch.sh
