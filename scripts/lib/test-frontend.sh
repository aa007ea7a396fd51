#!/usr/bin/env bash
# The compiler of the tests' debug build. It optimizes NIOCore alone, for which SwiftPM has no option.
#
# Unoptimized, ByteBuffer takes up to a fifth of the time of a test with a server. NIO's assertions stay on, and all of
# our own code stays unoptimized.
for word in "$@"; do
    if [[ ${previous:-} = -module-name && $word = NIOCore ]]; then
        exec "${DLOCK_SWIFT_FRONTEND:?}" "$@" -O -assert-config Debug
    fi
    previous=$word
done
exec "${DLOCK_SWIFT_FRONTEND:?}" "$@"
