# SPDX-License-Identifier: Apache-2.0
"""What a dlock of another platform must do on each store. The scripts need only BusyBox, and DLOCK_STORE."""

# What is checked, a script, and a text that it prints.
STORE_CHECKS = [
    ("a command gets its lock", "dlock run job -- sh -c 'echo locked $DLOCK_NAME'", "locked job"),
    (
        "contenders take turns",
        """
        echo 0 >/tmp/count
        for worker in 1 2 3 4; do
            dlock run --quiet counter -- sh -c 'count=$(cat /tmp/count); sleep 0.2; echo $((count + 1)) >/tmp/count' &
        done
        wait
        echo count=$(cat /tmp/count)
        rm /tmp/count
        """,
        "count=4",
    ),
    (
        "kill -9 ends the command, and the guard frees the lock",
        """
        mkfifo /tmp/started
        dlock run --ttl 5m killed -- sh -c 'echo $$ >/tmp/started; exec sleep 300' &
        read -r command </tmp/started
        rm /tmp/started
        kill -9 $!
        dlock run --wait 15s killed -- sh -c "grep -qs sleep /proc/$command/cmdline || echo the command has ended"
        """,
        "the command has ended",
    ),
    (
        "hold keeps a lock for a script",
        """
        exec 9>>"$(mktemp)"
        dlock hold --fd 9 script
        dlock run --quiet --no-wait script -- true 9>&-
        busy=$?
        dlock release --fd 9
        dlock run --wait 15s script -- echo "busy=$busy, then free"
        """,
        "busy=75, then free",
    ),
    (
        "serve holds a lock",
        """
        mkfifo /tmp/requests /tmp/events
        dlock serve </tmp/requests >/tmp/events &
        exec 3>/tmp/requests 4</tmp/events
        rm /tmp/requests /tmp/events
        echo '{"op":"acquire","id":1,"names":["served"],"clock":0}' >&3
        grep -m 1 '"id":1' <&4
        exec 3>&-
        wait
        """,
        '"event":"held"',
    ),
]
