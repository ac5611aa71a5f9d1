# shellcheck shell=bash
# How every script runs the compiler; sourced, never run.

# Package.swift and the README name the same version.
tested_swift=6.3.1

swift_advice() {
    echo "Verdict is tested with Swift $tested_swift: run 'swiftly install --use $tested_swift'" \
        "(https://www.swift.org/install), or use the container image swift:$tested_swift."
}

# swift_build ARGUMENT…
swift_build() {
    local version
    # The scripts rely on where this build system puts its products, and newer toolchains default to another.
    if swift build --build-system native "$@"; then return; fi
    version=$(swift --version 2>&1 | sed -nE 's/.*Swift version ([^ ]+).*/\1/p') || true
    if [ "$version" != "$tested_swift" ]; then
        echo "The build failed with Swift ${version:-of an unknown version}. $(swift_advice)" >&2
    fi
    return 1
}
