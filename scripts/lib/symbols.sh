# shellcheck shell=bash
# Sourced after requirements.sh and build.sh by the scripts that read the public declarations.

libraries=(DistributedLocks LockStores RedisLocks ZooKeeperLocks PostgresLocks KubernetesLocks DistributedLocksTesting HistoryChecking)

# extract_symbols FOLDER [OPTION...]: writes the symbol graphs of the libraries. They are read from the modules of the
# usual build, so nothing is compiled for them alone.
extract_symbols() {
    local folder=$1 build target map library includes=()
    shift
    require_swift
    require_command python3 python3
    build_debug
    build=$(products_folder)
    target=$(swift -print-target-info | python3 -c 'import json, sys; print(json.load(sys.stdin)["target"]["unversionedTriple"])')
    while IFS= read -r map; do includes+=(-I "$(dirname "$map")"); done < <(find "$PWD/.build/checkouts" -path '*/include/module.modulemap')
    for map in "$build"/*.build/module.modulemap; do includes+=(-Xcc "-fmodule-map-file=$map"); done
    for library in "${libraries[@]}"; do
        swift symbolgraph-extract -module-name "$library" -minimum-access-level public -skip-synthesized-members "$@" \
            -target "$target" -I "$build/Modules" "${includes[@]}" -output-dir "$folder" >&2
    done
}
