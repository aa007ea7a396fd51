# shellcheck shell=bash
# Sourced by the scripts that build, in the root of the checkout.

# SwiftPM passes the traits to the compiler in the order of a set, which differs in each process. A new order recompiles
# everything. This keeps the order.
export SWIFT_DETERMINISTIC_HASHING=1

# The tests have other traits and options than `swift run` and `swift test`. In one folder, each of these commands would
# discard the build of the others.
test_build=$PWD/.build/tests

# The program with all tests, which `build_debug --build-tests` makes.
test_bundle=$test_build/debug/swift-distributed-locksPackageTests.xctest

# with_fast_allocator COMMAND...: runs a compiler with mimalloc, if it is installed.
with_fast_allocator() {
    local library
    library=/usr/lib/$(uname -m)-linux-gnu/libmimalloc.so.2
    if [ -e "$library" ]; then
        LD_PRELOAD=$library${LD_PRELOAD:+:$LD_PRELOAD} MIMALLOC_LARGE_OS_PAGES=1 "$@"
    else
        "$@"
    fi
}

# build_with_checks FOLDER [OPTION...]: `swift build` into that folder, with all traits, the integration tests, the
# examples, and warnings as errors. Of its thousands of lines only the errors are shown, and a summary of its progress.
build_with_checks() {
    local folder=$1 log=$1/build.log
    shift
    mkdir -p "$folder"
    : >"$log"
    # Nothing is written to descriptor 3. It only keeps the pipe open until the build ends.
    if DISTRIBUTED_LOCKS_CHECK=1 with_fast_allocator swift build --scratch-path "$folder" --enable-all-traits "$@" 3>&1 >"$log" 2>&1 |
        report_progress "$folder" >&2; then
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

# build_optimized TARGET,...: a release build of these test targets. Points `test_bundle` at it.
build_optimized() {
    local package
    package=$(package_with optimized)
    DISTRIBUTED_LOCKS_OPTIMIZED=$1 build_with_checks "$PWD/.build-seeds" --package-path "$package" \
        --build-tests --configuration release
    test_bundle=.build-seeds/release/${test_bundle##*/}
}

# report_progress FOLDER: prints a line about the build in that folder every 15 seconds, until its input ends.
# SwiftPM's own counter is no guide: there a module counts as little as a C file.
report_progress() {
    local folder=$1 start=$SECONDS size='' text='fetching packages and planning' status elapsed plan
    while true; do
        status=0
        read -r -t 15 || status=$?
        # Above 128 is a timeout.
        [ "$status" -gt 128 ] || return 0
        if [ -z "$size" ] && grep -aq '^Building for' "$folder/build.log"; then
            for plan in "$folder"/{debug,release}.yaml; do
                [ ! -f "$plan" ] || size=$(awk -f scripts/lib/build-size.awk "$plan")
            done
        fi
        [ -z "$size" ] || text=$(awk -v size="$size" -f scripts/lib/build-progress.awk "$folder/build.log")
        elapsed=$((SECONDS - start))
        printf 'building %2d:%02d  %s\n' $((elapsed / 60)) $((elapsed % 60)) "$text"
    done
}

# build_debug [OPTION...]: the debug build of scripts/test. The other scripts share it, since other options would recompile
# everything. DLOCK_IS_BUILT says that the caller has run `scripts/test --build`, and that other scripts may be using it.
build_debug() {
    [ -z "${DLOCK_IS_BUILT:-}" ] || return 0
    precompile_headers "$test_build" -O0
    local options=(
        -Xcxx -include-pch -Xcxx "$test_build/std.pch"
        # A first build is fastest with one compiler run for each module.
        -Xswiftc -wmo -Xswiftc -num-threads -Xswiftc 2 -Xswiftc -no-emit-module-separately-wmo
        # This verifier checks the compiler's output, not our code.
        -Xswiftc -Xfrontend -Xswiftc -disable-llvm-verify
        # SwiftPM needs an index to discover tests, but none of C++ or of the system's modules.
        --disable-index-store -Xswiftc -index-ignore-system-modules
        -Xswiftc -index-store-path -Xswiftc "$(swift build --scratch-path "$test_build" --show-bin-path)/index/store"
        # For NoBacktraces.swift.
        -Xlinker --export-dynamic-symbol=backtrace
    )
    # Debug information takes time to write and to link.
    [ -n "${DLOCK_DEBUG_INFO:-}" ] || options+=(-debug-info-format none)

    # The driver would look for its resources and its scanner beside that script.
    local resources
    resources=$(swift_resources)
    options+=(-Xswiftc -driver-use-frontend-path -Xswiftc "$PWD/scripts/lib/test-frontend.sh")
    options+=(-Xswiftc -resource-dir -Xswiftc "$resources")
    SWIFT_DRIVER_SWIFTSCAN_LIB=$resources/host/lib_InternalSwiftScan.so \
        DLOCK_SWIFT_FRONTEND=$resources/../../bin/swift-frontend \
        build_with_checks "$test_build" "${options[@]}" "$@"
}

# precompile_headers FOLDER OPTION...: writes FOLDER/std.pch. The 500 C++ files of BoringSSL spend much of their time in
# these headers. The options must match those of the build.
precompile_headers() {
    local folder=$1
    shift
    mkdir -p "$folder"
    printf '#include <%s>\n' algorithm array atomic functional iterator limits memory new optional string string_view \
        type_traits utility variant vector >"$folder/std.new"
    # A newer file would recompile all of them.
    cmp -s "$folder/std.new" "$folder/std.h" || cp "$folder/std.new" "$folder/std.h"
    "$(swift_resources)/../../bin/clang" "$@" -fblocks -fPIC -std=c++17 -fpch-instantiate-templates \
        -x c++-header "$folder/std.h" -o "$folder/std.pch"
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
