# shellcheck shell=bash
# The job runner of Tests/run, Tests/interop and .ci/lint; sourced, never run.
# A part leaves its output in NAME.log, and "passed|skipped|failed SECONDS" in NAME.result unless it is interrupted.

# Only .ci/run names a record, so a direct run cannot change it. A script that a part starts must not inherit it.
record=${VERDICT_CI_RECORD-}
unset VERDICT_CI_RECORD
# A test's command without --cluster must never reach the developer's own cluster.
unset VERDICT_CLUSTER_FILE
# The jobs that take a lane.
in_lanes=()

say() { printf '%2d:%02d  %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$*"; }

# open_jobs DIRECTORY: keeps the logs there, and stops all parts when the script ends.
open_jobs() {
    # The started parts' names are in a file, because `beside` starts parts in a subshell.
    logs=$1 results=${record:-$1} started=$1/started-$$
    mkdir -p "$logs" "$results"
    : >"$started"
    trap 'stop_jobs; rm -f "$started"' EXIT
}

stop_jobs() {
    jobs -pr | xargs -r kill 2>/dev/null || true
    wait
}

has_result() { grep -qsE "^($2) " "$results/$1.result"; }
is_kept() { [ -n "$record" ] && has_result "$1" 'passed|skipped'; }

# judge NAME STATUS: a script redefines this to change a part's $result, or the $detail that is printed with it.
judge() { :; }

# explain NAME: prints why a part has failed. A script may redefine it.
explain() { tail -n 80 "$logs/$1.log" | cut -c 1-400; }

# watch_tests GROUP LOG LIMIT: kills a process group if it starts no test for LIMIT seconds.
watch_tests() {
    local count seen='' since
    while kill -0 "$1"; do
        count=$(grep -ac '^◇' "$2" || true)
        if [ "$count" != "$seen" ]; then seen=$count since=$SECONDS; fi
        if [ $((SECONDS - since)) -gt "$3" ]; then
            echo "✘ Killed: one test exceeded the time limit of $3 s." >>"$2"
            kill -KILL -- "-$1" || true
            break
        fi
        sleep 2
    done
}

job() {
    local name=$1 limit=$2 log=$logs/$1.log begun=$SECONDS status=0 result=passed detail=''
    local -A label=([passed]='ok   ' [skipped]='skipped ' [failed]='FAIL ')
    shift 2
    : >"$log"
    # A process group of its own, so that no server outlives a part that hangs or crashes.
    set -m
    "$@" >>"$log" 2>&1 </dev/null &
    group=$!
    set +m
    trap 'kill -KILL -- "-$group" 2>/dev/null || true' EXIT
    # TERM may come both from outside and from the script, and the second would cut the EXIT trap short.
    trap 'kill -KILL -- "-$group" 2>/dev/null; exit 143' TERM
    if [ "$limit" -gt 0 ]; then watch_tests "$group" "$log" "$limit" >/dev/null 2>&1 & fi
    wait "$group" 2>/dev/null || status=$?
    if [ "$status" -ne 0 ]; then result=failed detail="exit status $status"; fi
    judge "$name" "$status"
    echo "$result $((SECONDS - begun))" >"$results/$name.result"
    say "${label[$result]} $name: ${detail:+$detail, }$((SECONDS - begun)) s"
}

await_free_lane() {
    local lane
    while true; do
        for lane in "${!in_lanes[@]}"; do kill -0 "${in_lanes[lane]}" 2>/dev/null || unset 'in_lanes[lane]'; done
        if [ ${#in_lanes[@]} -lt "$1" ]; then return; fi
        sleep 0.25
    done
}

# start LANES NAME LIMIT COMMAND…: starts a part once fewer than LANES are running. LIMIT is the time for one Swift
# test, or 0. Never call this in a condition, where bash would turn `set -e` off for a COMMAND that is a function.
start() {
    if is_kept "$2"; then return; fi
    await_free_lane "$1"
    echo "$2" >>"$started"
    rm -f "$results/$2.result"
    job "${@:2}" &
    in_lanes+=($!)
}

# beside FUNCTION…: runs a function in the background, whose parts have lanes of their own.
beside() {
    (
        trap stop_jobs EXIT
        in_lanes=()
        "$@"
        wait
    ) &
}

# Waits for the started parts, sorts them into $passed, $skipped and $failed, and explains the failures.
finish_jobs() {
    local name names
    wait
    mapfile -t names <"$started"
    passed=() skipped=() failed=()
    for name in "${names[@]}"; do
        if has_result "$name" passed; then
            passed+=("$name")
        elif has_result "$name" skipped; then
            skipped+=("$name")
        else
            failed+=("$name")
            [ -e "$results/$name.result" ] || echo "failed 0" >"$results/$name.result"
            printf '\n== %s\n' "$logs/$name.log"
            explain "$name"
        fi
    done
}

report_progress() {
    while true; do
        # Short sleeps, since the last one outlives this job.
        for _ in {1..20}; do sleep 1; done
        say "building $(grep -aoE '^\[[0-9]+/[0-9]+\] \w+( module)? \w+' "$logs/build.log" | tail -n 1)"
    done
}

# run_build COMMAND…: prints only the progress and the errors of a build.
run_build() {
    local progress status=0
    report_progress &
    progress=$!
    "$@" >"$logs/build.log" 2>&1 || status=$?
    { kill -KILL "$progress" && wait "$progress"; } 2>/dev/null || true
    if [ "$status" -eq 0 ]; then return; fi
    # The last line may say which Swift to use.
    grep -av '^\[[0-9]*/[0-9]*\]' "$logs/build.log" | sed -n '1,60{p;d}; $p' >&2 || true
    say "The build failed; see $logs/build.log" >&2
    return 1
}
