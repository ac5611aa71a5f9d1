@testable import TestSupport
import HTTP
import Testing

extension ClusterTests {
    @Suite("on other versions of OpenSSL and under system call filters")
    struct Platform {
        private func withNode(_ scenario: (LocalCluster) throws -> Void) throws {
            try unlessNotHere { try withCluster(nodes: 1, starts: false, scenario) }
        }

        /// Compiles a library, and returns the variables that load it into a node.
        private func preloading(_ source: String, in cluster: LocalCluster) throws -> [String:
            String]
        {
            ["LD_PRELOAD": try compileLibrary(source, at: cluster.directory + "/platform")]
        }

        @Test("codes are verified where a reset without the key does nothing, as in OpenSSL 3.0.2")
        func oldOpenSSL() throws {
            try withNode { cluster in
                let source = """
                    #define _GNU_SOURCE
                    #include <dlfcn.h>
                    #include <stddef.h>
                    int EVP_MAC_init(void *context, void *key, size_t count, void *settings) {
                        int (*real)(void *, void *, size_t, void *) = dlsym(RTLD_NEXT, "EVP_MAC_init");
                        return key ? real(context, key, count, settings) : 1;
                    }
                    """
                try cluster.start(1, variables: preloading(source, in: cluster))
                try cluster.awaitReady()
                try verify("va_1", in: cluster)
            }
        }

        @Test(
            "a node refuses to run with wrong HMACs or without random numbers",
            arguments: [
                ("int EVP_MAC_update(void) { return 1; }", "HMAC self-test"),
                ("int RAND_status(void) { return 0; }", "getrandom"),
            ]
        )
        func unusable(source: String, message: String) throws {
            try withNode { cluster in
                try cluster.start(1, variables: preloading(source, in: cluster))
                #expect(try cluster.child(1).exitStatus() == 1)
                #expect(try cluster.log(1).contains(message))
            }
        }

        @Test(
            "a node works and keeps its identity while a filter refuses the newer system calls",
            arguments: ["EPERM", "ENOSYS"]
        )
        func filtered(error: String) throws {
            try withNode { cluster in
                let source = """
                    #include <errno.h>
                    #include <linux/filter.h>
                    #include <linux/seccomp.h>
                    #include <stdlib.h>
                    #include <sys/prctl.h>
                    #include <sys/syscall.h>
                    #define REFUSE(call) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_##call, 0, 1), \\
                        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | \(error))
                    __attribute__((constructor)) static void filter(void) {
                        struct sock_filter rules[] = {
                            BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
                            REFUSE(epoll_pwait2), REFUSE(statx), REFUSE(fallocate),
                            BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
                        };
                        struct sock_fprog program = {sizeof rules / sizeof *rules, rules};
                        if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
                            || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program)) abort();
                    }
                    """
                let filter = try preloading(source, in: cluster)
                for (run, variables) in [filter, [:], filter].enumerated() {
                    try cluster.start(1, variables: variables)
                    try cluster.awaitReady()
                    try verify("va_\(run)", in: cluster)
                }
                try cluster.awaitLog("statx is not available", at: 1)
                cluster.kill(1)
                let inspected = try cluster.command("inspect", cluster.dataDirectory(of: 1))
                #expect(inspected.output.contains(", 3 starts"), "\(inspected.output)")
            }
        }

        private func verify(_ attempt: String, in cluster: LocalCluster) throws {
            #expect(try cluster.open(attempt, at: 1).status == 201)
            let answer = try cluster.twilio(.gathered(LocalCluster.digits), of: attempt, at: 1)
            #expect(answer.text.contains("https://bank.example/ivr/ok"), "\(answer.text)")
        }
    }
}
