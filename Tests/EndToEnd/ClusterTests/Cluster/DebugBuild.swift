// Unoptimised nodes are many times slower, so a few tests give them less load or more time.
#if DEBUG
let isDebugBuild = true
#else
let isDebugBuild = false
#endif
