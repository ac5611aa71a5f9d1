/// What this build was made from.
///
/// The module is small and hides the commit from its importers, so a new commit recompiles nothing else.
package enum BuildInfo {
    /// The commit's hash, followed by `-dirty` if tracked files were modified, or `unknown`.
    package static func commit() -> String { stampedCommit() }
}
