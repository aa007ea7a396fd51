# Says how far a build is: awk -f progress.awk PLAN LOG
# The totals are those of a first build. A later one compiles only what has changed, and so ends before them.

FILENAME == ARGV[1] {
    if ($0 ~ /^    tool: clang/) all_files++
    if ($0 ~ /^    args: .*"-emit-module"/) all_modules++
    next
}

/^\[[0-9]+\/[0-9]+\] Compiling / {
    if ($NF !~ /\.swift$/) {
        files++
        last = "C and C++"
    } else if (!($3 in modules)) {
        modules[$3]
        module_count++
        last = $3
    }
}

/^\[[0-9]+\/[0-9]+\] Linking / { last = "linking" }

END {
    if (last == "") print "fetching packages and planning"
    else printf "%3d of %d Swift modules, %3d of %d C files; last: %s\n", module_count, all_modules, files, all_files, last
}
