# Summarizes the benchmarks that .ci/compare has run. Each figure is the median of the rounds.

/^Benchmark/ {
    name = $1
    sub(/^Benchmark/, "", name)
    sub(/-[0-9]+$/, "", name)

    if (name ~ /^AgentMesh/ && !(name in listed)) {
        listed[name] = 1
        tools[++toolCount] = name
    }
    for (i = 3; i < NF; i += 2) {
        figures[name, $(i + 1)] = figures[name, $(i + 1)] " " $i
    }
}

function median(name, unit,    n, v, i, k, x) {
    n = split(figures[name, unit], v, " ")
    for (i = 2; i <= n; i++) {
        for (k = i; k > 1 && v[k] + 0 < v[k - 1] + 0; k--) {
            x = v[k]
            v[k] = v[k - 1]
            v[k - 1] = x
        }
    }
    return n ? v[int((n + 1) / 2)] + 0 : 0
}

function row(what, today, old) {
    if (old) {
        printf "%-42s %9.2f %9.2f %7.0f %%\n", what, today, old, 100 * today / old
    }
}

function small(what, unit) {
    row("3 nodes, 2 links: " what, median("SmallCluster", "today-" unit), median("SmallCluster", "release-" unit))
}

function large(what, unit) {
    row("32 nodes, 3 links: " what, median("LargeCluster/today", unit), median("LargeCluster/release", unit))
}

END {
    printf "\n%-42s %9s %9s %9s\n", "", "today", release, "ratio"
    small("% of a core", "cpu-%")
    small("of that, children", "children-%")
    small("wake-ups a second", "wakeups/s")
    small("peak MiB", "peak-MiB")
    small("MiB without the program file", "own-MiB")
    large("% of a core", "cpu-%")
    large("us per probe", "cpu-us/probe")
    large("peak MiB", "peak-MiB")

    bare = median("SmallCluster", "bare-cpu-%")
    if (bare) {
        printf "\n%-42s %9s %9s   %s\n", "3 nodes, 2 links", "% of core", "of bare", "all rounds"
        split("today bare fping", programs, " ")
        for (i = 1; i <= 3; i++) {
            cost = median("SmallCluster", programs[i] "-cpu-%")
            printf "%-42s %9.2f %7.0f %%  %s\n", programs[i], cost, 100 * cost / bare, figures["SmallCluster", programs[i] "-cpu-%"]
        }
    }

    fping = median("AgentMesh/fping", "cpu-us/probe")
    if (fping) {
        printf "\n%-42s %9s %9s   %s\n", "93 paths", "us/probe", "of fping", "all rounds"
        for (i = 1; i <= toolCount; i++) {
            cost = median(tools[i], "cpu-us/probe")
            printf "%-42s %9.1f %7.0f %%  %s\n", substr(tools[i], 11), cost, 100 * cost / fping, figures[tools[i], "cpu-us/probe"]
        }
    }
}
