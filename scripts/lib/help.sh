# shellcheck shell=bash
# Sourced first by every script, with the script's arguments. At -h or --help it prints the comment at the top of that
# script, and exits. So no script starts its work for someone who only asks what it does.

for help_argument in "$@"; do
    if [ "$help_argument" = -h ] || [ "$help_argument" = --help ]; then
        sed -n '1d; /^#/!q; s/^# \{0,1\}//p' "$0"
        exit 0
    fi
done

# usage_error TEXT: exits as dlock does for wrong arguments.
usage_error() {
    echo "$0: $1 (see --help)" >&2
    exit 64
}

# accept_only PATTERN [ARGUMENT...]: refuses each argument that does not match this extended regular expression.
accept_only() {
    local pattern="^($1)\$" argument
    for argument in "${@:2}"; do
        [[ $argument =~ $pattern ]] || usage_error "unknown argument $argument"
    done
}
