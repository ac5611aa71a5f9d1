import FoundationEssentials

/// Compiles C into `path.so`, a library for `LD_PRELOAD`, and returns that name.
///
/// - Throws: `NotHere` where there is no compiler.
func compileLibrary(_ text: String, at path: String) throws -> String {
    let (source, library) = (path + ".c", path + ".so")
    try Data(text.utf8).write(to: URL(filePath: source))
    let compiler = try Child(
        running: "/bin/sh",
        [
            "sh", "-c",
            "for c in clang cc; do command -v $c >/dev/null && exec $c -shared -fPIC -O1 -o \"$1\" \"$0\"; done; exit 127",
            source, library,
        ],
        output: source + ".log",
        errors: source + ".log"
    )
    let status = try compiler.exitStatus(within: .seconds(60))
    guard status != 127 else { throw NotHere(description: "there is no C compiler") }
    guard status == 0 else { throw Child.Failure(description: compiler.errors) }
    return library
}
