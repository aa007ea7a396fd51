# Reads SwiftPM's build plan, and prints how many Swift modules and C files a first build with tests compiles.
# The plan also has the unused products of other packages, so this follows the inputs from its target "test".

function read_list(line, names) {
    sub(/^[^[]*\["/, "", line)
    sub(/"\]$/, "", line)
    return split(line, names, "\",\"")
}

function visit(list,    names, count, i, command) {
    count = read_list(list, names)
    for (i = 1; i <= count; i++) {
        if (!(names[i] in maker) || (maker[names[i]] in seen)) continue
        command = maker[names[i]]
        seen[command]
        total[kind[command]]++
        visit(inputs[command])
    }
}

/^  "test": / { roots = $0 }
/^    tool: / { kind[++commands] = $2 }
/^    inputs: / { inputs[commands] = $0 }
/^    outputs: / { for (i = read_list($0, outputs); i > 0; i--) maker[outputs[i]] = commands }
/^    args: .*"-emit-module"/ { kind[commands] = "swift" }

END {
    visit(roots)
    print total["swift"] + 0, total["clang"] + 0
}
