# shellcheck shell=bash
# Sourced by the scripts that build, in the root of the checkout.

# SwiftPM passes the traits to the compiler in the order of a set, which differs in each process. A new order recompiles
# everything. This keeps the order.
export SWIFT_DETERMINISTIC_HASHING=1

# Swift 6.4 has another default build system. Only the native one makes one program of all tests, has the fuzzer's
# sanitizer, and keeps modules where the checks of the API and the platforms read them.
native=(--build-system native)

# products_folder [OPTION...]: where a native build with these options puts its programs.
products_folder() {
    swift build "${native[@]}" --show-bin-path "$@"
}

# The programs that the tests run. They are kept apart, since a `swift build` during the tests replaces its products.
test_programs=$PWD/.build/test-programs
test_bundle=$test_programs/swift-distributed-locksPackageTests.xctest

# build_with_checks FOLDER [OPTION...]: `swift build` into that folder, with the integration tests and the examples. Of
# its thousands of lines only errors and warnings are shown, and its progress.
build_with_checks() {
    local folder=$1 log=$1/build.log
    shift
    mkdir -p "$folder"
    : >"$log"
    # Nothing is written to descriptor 3. It only keeps the pipe open until the build ends.
    # shellcheck disable=SC2094  # The log is meant to be read while it is written.
    if DISTRIBUTED_LOCKS_CHECK=1 swift build "${native[@]}" --scratch-path "$folder" "$@" 3>&1 >"$log" 2>&1 |
        report_progress "$log" >&2; then
        grep -a '^/.*: warning: ' "$log" | sort -u >&2 || true
        return 0
    fi
    grep -a -A 6 'error:' "$log" >&2 || tail -n 30 "$log" >&2
    echo "the build has failed; all of it is in ${log#"$PWD"/}" >&2
    return 1
}

# package_with NAME: prints the folder of a package that is this one, with scripts/lib/manifests/NAME.swift appended to
# its manifest. So what only one script needs is not in Package.swift.
package_with() {
    local folder=$PWD/.build-packages/$1/swift-distributed-locks
    # In a command substitution `set -e` does not count.
    mkdir -p "$folder" || return
    ln -sfn "$PWD"/{Sources,Tests,Examples} "$folder/" || return
    [ ! -e Package.resolved ] || cp Package.resolved "$folder/" || return
    cat Package.swift "scripts/lib/manifests/$1.swift" >"$folder/Package.swift" || return
    echo "$folder"
}

# build_optimized TARGET[/FOLDER],...: a release build of these test targets. Points `test_bundle` at it.
build_optimized() {
    local options folder=$PWD/.build-seeds
    options=(--package-path "$(package_with optimized)" --configuration release)
    DISTRIBUTED_LOCKS_OPTIMIZED=$1 build_with_checks "$folder" "${options[@]}" --build-tests
    test_bundle=$(products_folder --scratch-path "$folder" "${options[@]}")/${test_bundle##*/}
}

# report_progress LOG: prints the time and the last line of the log every 15 seconds, until its input ends.
report_progress() {
    local log=$1 start=$SECONDS status elapsed
    while true; do
        status=0
        read -r -t 15 || status=$?
        # Above 128 is a timeout.
        [ "$status" -gt 128 ] || return 0
        elapsed=$((SECONDS - start))
        printf 'building %2d:%02d  %.100s\n' $((elapsed / 60)) $((elapsed % 60)) "$(tail -n 1 "$log")"
    done
}

# build_debug [OPTION...]: a debug build with the folder and the options of `swift test`, so that each reuses the other.
# DLOCK_IS_BUILT says that the caller has run `scripts/test --build`, and that other scripts may be using that build.
build_debug() {
    [ -z "${DLOCK_IS_BUILT:-}" ] || return 0
    build_with_checks "$PWD/.build" "$@"
}

# Builds all tests, and puts their programs into `test_programs`.
build_tests() {
    [ -z "${DLOCK_IS_BUILT:-}" ] || return 0
    build_debug --build-tests
    mkdir -p "$test_programs"
    cp --remove-destination "$(products_folder)"/{dlock,StoreProbe,OrderServer,"${test_bundle##*/}"} "$test_programs"
}

# run_tests OPTION...: runs tests of the test bundle. A background job of a shell ignores signals, and tests must not
# inherit that.
run_tests() {
    env --default-signal -u SWIFT_DETERMINISTIC_HASHING "$test_bundle" --testing-library swift-testing "$@"
}

# The folder `lib/swift` of the toolchain.
swift_resources() {
    swift -print-target-info | sed -n 's/.*"runtimeResourcePath": "\(.*\)".*/\1/p'
}
