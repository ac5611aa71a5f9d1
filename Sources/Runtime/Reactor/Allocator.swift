import CLinux

/// The C library's allocator, of which all of Swift's memory comes.
package enum Allocator {
    /// Has each `free` do its own work, and none that of many before it.
    ///
    /// The loop lets go of a checkpoint's records a few hundred a turn. Left to itself glibc saves that work up, and does
    /// it for all of them in one call of tens of milliseconds (mallopt(3)). The price: what the heap has grown to is kept
    /// for use again, and not given back to the system.
    ///
    /// - Returns: false if the allocator does not take the settings, as another than glibc's may not.
    package static func avoidPauses() -> Bool {
        let settings: [(parameter: Int32, value: Int32)] = [
            // Small blocks are joined with their neighbours at once, not when a large one is asked for.
            (M_MXFAST, 0),
            // The block that is freed last would pay for unmapping all that is free below it.
            (M_TRIM_THRESHOLD, -1),
            // Nor is a large block unmapped, page by page: the lists of a merge may have a hundred megabytes.
            (M_MMAP_MAX, 0),
            // The heap grows ahead of its use, so that `useHugePages` reaches memory before it is touched.
            (M_TOP_PAD, 32 << 20),
            // Each thread's own arena would reserve that much too, which counts towards `RLIMIT_DATA`.
            (M_ARENA_MAX, 1),
        ]
        return settings.allSatisfy { mallopt($0.parameter, $0.value) == 1 }
    }

    /// Gives the system what a start has freed, such as the memory of an index rebuild; too slow for the loop.
    package static func releaseFreeMemory() { _ = malloc_trim(0) }

    /// Asks for transparent huge pages for the heap's growth since the last call; for the loop's thread only.
    ///
    /// Look-ups all over a large heap miss the TLB, which costs a node a tenth of its processor time. A system whose huge
    /// pages are set to `never` ignores this.
    package static func useHugePages() { clinux_advise_heap() }
}
