# shellcheck shell=bash
# The steps of scripts/soak. Sourced after requirements.sh and build.sh. Each step builds what it needs, so that it can
# run alone.

# In the order in which they run. The steps in a chroot come last, since they share no build with the others.
list_steps() {
    printf '%s\n' sanitizers thread-sanitizer core order-server pgpool
    # The step `simulations` replaces two parts.
    python3 -B scripts/lib/parts.py --list | grep -v 'simulation$' | sed 's/^/part-/'
    printf '%s\n' chaos chaos-grid fuzz optimized simulations
    printf 'seeds-%s\n' redis zookeeper kubernetes
    printf '%s\n' versions minimum-versions packages static-dlock benchmarks current-linux oldest-swift emulated-arm
}

# run_step NAME
run_step() {
    # A part of scripts/test then fails if it skips a test.
    export CI=1
    unset DLOCK_IS_BUILT
    case "$1" in
        sanitizers) DLOCK_SOAK=1 scripts/sanitizers ;;
        thread-sanitizer | chaos | fuzz | optimized) "scripts/$1" ;;
        versions | minimum-versions | current-linux | oldest-swift | emulated-arm) "scripts/$1" ;;
        # The step part-portable runs the same tests at the larger sizes.
        core) scripts/test --core ;;
        order-server) try_order_server ;;
        pgpool) scripts/test --soak --filter PgpoolTests ;;
        part-*) scripts/test --soak --part "${1#part-}" ;;
        chaos-grid) scripts/chaos grid ;;
        simulations) run_simulations ;;
        seeds-*) scripts/seeds "${1#seeds-}" ;;
        packages) try_packages ;;
        static-dlock) test_static_dlock ;;
        benchmarks) try_benchmarks ;;
        *) usage_error "the step $1 is listed, but not defined" ;;
    esac
}

try_order_server() {
    require_build_tools
    require_command redis-server redis-server
    swift test --package-path Examples/OrderServer --scratch-path .build/order-server
}

# Runs all simulation tests at the larger sizes, in the release build of scripts/seeds: a debug build needs hours for the
# double cuts. That build has no atomic reference counts, so only one test may run at a time. Each store gets 100 seeds,
# since the steps seeds-* run many more.
run_simulations() {
    require_header lua5.1/lua.h liblua5.1-0-dev
    build_optimized SimulationTests
    DLOCK_SOAK=1 DLOCK_SEEDS=2000 run_tests --no-parallel
}

try_packages() {
    require_command npm npm
    scripts/package
    as_root scripts/lib/try-package.sh .build/package/*.deb
    as_root scripts/lib/try-image.sh .build/package/*.oci.tar
    as_root scripts/lib/try-static.sh .build/package
    scripts/lib/try-clients.sh .build/package
}

# Runs the command's process tests on the static dlock.
test_static_dlock() {
    DLOCK_TEST_STATIC=$(scripts/build-release --static)
    export DLOCK_TEST_STATIC
    # The tests that preload a library cannot run on it, and are skipped.
    CI='' scripts/test --soak --part command
}

# Runs each benchmark for a moment. The figures mean nothing.
try_benchmarks() {
    local benchmark failed=()
    DLOCK=$(scripts/build-release)
    export DLOCK
    local benchmarks=(
        {embedded,redis,topologies,zookeeper,postgres,network,recipes}' 0.2 1'
        'kubernetes 2 1'
        'clients 0.2 1 1000'
        'startup 1'
        instructions
        'vacuum 1000'
        'sizing '{redis,cluster,postgres,zookeeper,kubernetes}' rates'
        'sizing kubernetes '{waiters,held}
        'sizing redis million'
    )
    for benchmark in "${benchmarks[@]}"; do
        echo "== scripts/bench $benchmark"
        # shellcheck disable=SC2086  # The words are its arguments.
        scripts/bench $benchmark || failed+=("$benchmark")
    done
    [ ${#failed[@]} != 0 ] || return 0
    printf 'failed: scripts/bench %s\n' "${failed[@]}"
    return 1
}
