# Reads the output of `swift build`, and says how far it is. The variable "size" has the output of build-size.awk.
# A later build compiles only what has changed, and so ends before those totals.

/^\[[0-9]+\/[0-9]+\] Compiling / && $3 != "plugin" {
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
    split(size, total)
    printf "%3d of %d Swift modules, %3d of %d C files", module_count, total[1], files, total[2]
    print (last == "" ? "" : "; last: " last)
}
