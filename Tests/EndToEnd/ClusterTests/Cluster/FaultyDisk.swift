import FoundationEssentials
import Glibc

/// A library that makes a process's syncs fail, hang or take long, or its writes fail, while a file is there.
struct FaultyDisk {
    private let directory: String
    private let library: String

    /// Compiles it.
    ///
    /// - Throws: `NotHere` where there is no compiler.
    init(in directory: String) throws {
        self.directory = directory
        library = try compileLibrary(FaultyDisk.source, at: directory + "/faulty-disk")
    }

    /// For a node's environment.
    func variables(for node: Int) -> [String: String] {
        [
            "LD_PRELOAD": library, "FAULTY_DISK_FAILS": file("fails", node),
            "FAULTY_DISK_HANGS": file("hangs", node), "FAULTY_DISK_IS_SLOW": file("slow", node),
            "FAULTY_DISK_IS_THROTTLED": file("throttled", node),
            "FAULTY_DISK_LOG_FAILS": file("log-fails", node),
            "FAULTY_DISK_RUN_HANGS": file("run-hangs", node),
            "FAULTY_DISK_RUN_HUNG": file("run-hung", node),
            "FAULTY_DISK_EXIT_HANGS": file("exit-hangs", node),
            "FAULTY_DISK_EXIT_HUNG": file("exit-hung", node),
        ]
    }

    private func file(_ what: String, _ node: Int) -> String { "\(directory)/\(what)-\(node)" }

    /// Syncs fail: of the files whose names begin so, by default of all.
    func fail(_ node: Int, files prefix: String = "") throws {
        try Data(prefix.utf8).write(to: URL(filePath: file("fails", node)), options: .atomic)
    }
    func hang(_ node: Int) throws { try Data().write(to: URL(filePath: file("hangs", node))) }
    /// Each sync takes 20 ms longer.
    func slow(_ node: Int) throws { try Data().write(to: URL(filePath: file("slow", node))) }
    /// Each sync takes 300 ms longer.
    func throttle(_ node: Int) throws {
        try Data().write(to: URL(filePath: file("throttled", node)))
    }
    /// Writes to segments of the log fail; syncs do not.
    func failLogWrites(_ node: Int) throws {
        try Data().write(to: URL(filePath: file("log-fails", node)))
    }
    /// Only syncs of the state's runs hang.
    func hangRuns(_ node: Int) throws {
        try Data().write(to: URL(filePath: file("run-hangs", node)))
    }
    /// Whether a node has come to such a sync.
    func hangsInRun(_ node: Int) -> Bool {
        FileManager.default.fileExists(atPath: file("run-hung", node))
    }
    /// The process stays when it exits, as one does whose thread waits for a disk in the kernel.
    func hangExit(_ node: Int) throws {
        try Data().write(to: URL(filePath: file("exit-hangs", node)))
    }
    /// Whether a node has come to such an exit.
    func hangsInExit(_ node: Int) -> Bool {
        FileManager.default.fileExists(atPath: file("exit-hung", node))
    }
    func mend(_ node: Int) {
        let faults = [
            "fails", "hangs", "slow", "throttled", "log-fails", "run-hangs", "exit-hangs",
        ]
        for what in faults + ["run-hung", "exit-hung"] {
            unsafe _ = unlink(file(what, node))
        }
    }

    private static let source = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <errno.h>
        #include <fcntl.h>
        #include <stdio.h>
        #include <stdlib.h>
        #include <string.h>
        #include <unistd.h>

        static int is_there(const char *variable) {
            const char *path = getenv(variable);
            return path && access(path, F_OK) == 0;
        }

        static int is_named(int descriptor, const char *prefix) {
            char link[64], path[4096] = {0};
            snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
            if (readlink(link, path, sizeof path - 1) < 0) return 0;
            const char *slash = strrchr(path, '/');
            return slash && strncmp(slash + 1, prefix, strlen(prefix)) == 0;
        }

        static int is_meant(const char *variable, int descriptor) {
            char prefix[64] = {0};
            int file = open(getenv(variable), O_RDONLY | O_CLOEXEC);
            if (file < 0) return 0;
            ssize_t count = read(file, prefix, sizeof prefix - 1);
            close(file);
            return count >= 0 && is_named(descriptor, prefix);
        }

        ssize_t pwrite(int descriptor, const void *bytes, size_t count, off_t offset) {
            ssize_t (*real)(int, const void *, size_t, off_t) = dlsym(RTLD_NEXT, "pwrite");
            if (is_there("FAULTY_DISK_LOG_FAILS") && is_named(descriptor, "log-")) {
                errno = EIO;
                return -1;
            }
            return real(descriptor, bytes, count, offset);
        }

        static int faulty(const char *name, int descriptor) {
            int (*real)(int) = (int (*)(int))dlsym(RTLD_NEXT, name);
            if (is_there("FAULTY_DISK_IS_SLOW")) usleep(20000);
            if (is_there("FAULTY_DISK_IS_THROTTLED")) usleep(300000);
            while (is_there("FAULTY_DISK_HANGS")) usleep(10000);
            if (is_there("FAULTY_DISK_RUN_HANGS") && is_named(descriptor, "state-")) {
                close(creat(getenv("FAULTY_DISK_RUN_HUNG"), 0600));
                while (is_there("FAULTY_DISK_RUN_HANGS")) usleep(10000);
            }
            if (is_meant("FAULTY_DISK_FAILS", descriptor)) {
                errno = EIO;
                return -1;
            }
            return real(descriptor);
        }

        __attribute__((destructor)) static void linger(void) {
            if (!is_there("FAULTY_DISK_EXIT_HANGS")) return;
            close(creat(getenv("FAULTY_DISK_EXIT_HUNG"), 0600));
            while (is_there("FAULTY_DISK_EXIT_HANGS")) usleep(10000);
        }

        int fdatasync(int descriptor) { return faulty("fdatasync", descriptor); }
        int fsync(int descriptor) { return faulty("fsync", descriptor); }

        """
}
