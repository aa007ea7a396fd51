# shellcheck shell=bash
# Sourced by the scripts that try a built dlock. An expectation that fails ends the script.

fail() {
    echo "$0: $1" >&2
    exit 1
}

# expect CODE TEXT COMMAND...: the command exits with that code, and its output contains that text.
expect() {
    local code=$1 text=$2 output status=0
    shift 2
    output=$("$@" 2>&1) || status=$?
    [[ $status = "$code" && $output = *"$text"* ]] || fail "'$*' should exit with $code and print '$text'; got $status: $output"
}

# expect_equal WHAT ACTUAL EXPECTED
expect_equal() {
    [ "$2" = "$3" ] || fail "$(printf '%s\n--- actual\n%s\n--- expected\n%s' "$1" "$2" "$3")"
}
