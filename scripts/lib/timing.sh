# shellcheck shell=bash
# Sourced by the scripts that report what their steps cost. Needs Linux.

# print_time NAME [STATUS]: the elapsed time and the CPU seconds of this shell, with all children that it has waited for.
# For an EXIT trap: it also reports a failure, by default that of the last command.
print_time() {
    local status=${2:-$?} stat fields verdict=''
    [ "$status" = 0 ] || verdict='   FAILED'
    read -r stat <"/proc/$BASHPID/stat"
    read -ra fields <<<"${stat##*) }"
    printf '%-34s%5d:%02d %6d CPU s%s\n' "$1" $((SECONDS / 60)) $((SECONDS % 60)) \
        $(((fields[11] + fields[12] + fields[13] + fields[14]) / $(getconf CLK_TCK))) "$verdict"
}

# timed NAME COMMAND...: runs a command or function in a subshell, and prints its time, also if it fails.
timed() (
    SECONDS=0 timed_name=$1
    trap 'print_time "$timed_name"' EXIT
    "${@:2}"
)
