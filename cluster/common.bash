# What the scripts of this directory share; sourced, never run.

set -euo pipefail

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# The command; VERDICT_BINARY names another build of it, which cluster/up then takes as it is.
verdict=${VERDICT_BINARY:-$repository/.build/release/verdict}
directory=.verdict

fail() {
    printf '%s: %s\n' "$(basename "$0")" "$*" >&2
    exit 1
}

usage_error() {
    printf '%s: %s\nTry: %s --help\n' "$(basename "$0")" "$*" "$0" >&2
    exit 2
}

# The value of an option: value "$@" with the option first.
value() {
    [ $# -ge 2 ] || usage_error "$1 needs a value"
    printf '%s' "$2"
}

# Makes the cluster's directory absolute: a node's process is known by its command line.
resolve_directory() {
    # Other systems' realpath lacks -m; cluster/install tells their users what to do.
    [ "$(uname -s)" = Linux ] || "$repository/cluster/install"
    directory=$(realpath -m -- "$directory")
}

require_cluster() {
    resolve_directory
    [ -f "$directory/cluster.json" ] || fail "there is no cluster in $directory; start one with cluster/up"
    [ -x "$verdict" ] || fail "$verdict is missing; build it with cluster/up"
}

# Sets node, which may stay empty, and directory.
read_options() {
    node=
    while [ $# -gt 0 ]; do
        case "$1" in
            --help | -h) help; exit ;;
            --data) directory=$(value "$@"); shift 2 ;;
            -*) usage_error "unknown option $1" ;;
            "") usage_error "the node number is empty" ;;
            *)
                [ -z "$node" ] || usage_error "unexpected operand $1"
                node=$1 && shift
                ;;
        esac
    done
}

# Reads the command line of a script that takes one node: sets node and directory.
read_node() {
    read_options "$@"
    [[ "$node" =~ ^[1-9][0-9]{0,4}$ ]] || usage_error "expected a node number${alternative-}, got \"$node\""
    require_cluster
}

# The same, for a node that must be in cluster.json.
one_node() {
    read_node "$@"
    # Its exit status 2 says that there is no such node.
    process_of "$node" >/dev/null || [ $? -eq 1 ] || exit 2
}

# The same, where the word "leader" may stand for the number.
node_or_leader() {
    local alternative=' or "leader"' deadline=$((SECONDS + 10))
    read_options "$@"
    if [ "$node" != leader ]; then
        one_node "$@"
        return
    fi
    require_cluster
    # Just after a kill or a pause, the others still name the former leader, so ask for a node's own role.
    while true; do
        node=$({ "$verdict" status --cluster "$directory/cluster.json" || true; } |
            awk '$3 == "leader" && $4 > term { node = $1; term = $4 } END { print node }')
        [ -z "$node" ] || return 0
        [ "$SECONDS" -lt "$deadline" ] || fail "no node leads; cluster/start starts the stopped nodes"
        sleep 0.1
    done
}

# Prints a node's process; status 1 if it does not run.
process_of() {
    "$verdict" local pid --dir "$directory" --node "$1"
}

numbers() {
    "$verdict" local nodes --dir "$directory" | cut -d ' ' -f 1
}

set_pid() {
    "$verdict" local set-pid --dir "$directory" --node "$1" --pid "$2"
}

# Starts a node in a session of its own, so that it outlives the script and its terminal.
# Further arguments go to verdict serve.
start_node() {
    local number=$1
    local data="$directory/node-$number"
    mkdir -p "$data"
    SWIFT_BACKTRACE=enable=no setsid nohup \
        "$verdict" serve --config "$directory/node-$number.json5" "${@:2}" \
        >>"$data/log" 2>&1 </dev/null &
    local pid=$!
    set_pid "$number" "$pid"
    # It is not known as the node before it has become the command; it may also have ended by now.
    local tries=100
    while ! process_of "$number" >/dev/null && kill -0 "$pid" 2>/dev/null; do
        tries=$((tries - 1))
        [ "$tries" -gt 0 ] || break
        sleep 0.02
    done
}

# Prints the process of a helper, relay or chaos; status 1 if it does not run.
helper_of() {
    [ -e "$directory/$1.lock" ] && "$verdict" local helper "$1" --dir "$directory"
}

# Starts the relay of a cluster with regions, like a node. Status 1 if there was nothing to start.
start_relay() {
    if ! grep -q '"relays"' "$directory/cluster.json" || helper_of relay >/dev/null; then return 1; fi
    setsid nohup "$verdict" local relay --dir "$directory" >"$directory/relay.log" 2>&1 </dev/null &
    local pid=$!
    until helper_of relay >/dev/null; do
        kill -0 "$pid" 2>/dev/null || fail "the relay did not start:"$'\n'"$(tail -n 5 "$directory/relay.log")"
        sleep 0.02
    done
}

# Stops a helper, by force after 10 seconds. Status 1 if it was not running.
stop_helper() {
    local pid
    pid=$(helper_of "$1") || return 1
    kill -TERM "$pid" 2>/dev/null && kill -CONT "$pid" 2>/dev/null || true
    for _ in {1..200}; do
        helper_of "$1" >/dev/null || return 0
        sleep 0.05
    done
    kill -KILL "$pid" 2>/dev/null || true
}

# Waits until a node responds, or shows the end of its log and fails.
await_start() {
    if "$verdict" local wait --dir "$directory" --node "$1" --alive --timeout 60; then return; fi
    tail -n 5 "$directory/node-$1/log" >&2
    fail "node $1 did not start"
}

# Waits until a process is gone: gone NODE SECONDS.
gone() {
    local tries=$(($2 * 20))
    while process_of "$1" >/dev/null; do
        tries=$((tries - 1))
        [ "$tries" -gt 0 ] || return 1
        sleep 0.05
    done
}
