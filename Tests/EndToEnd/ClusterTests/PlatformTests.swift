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

        @Test("codes are verified where HMAC keys need 14 bytes, as with a strict FIPS provider")
        func strictFIPS() throws {
            try withNode { cluster in
                let source = """
                    #define _GNU_SOURCE
                    #include <dlfcn.h>
                    #include <stddef.h>
                    int EVP_MAC_init(void *context, void *key, size_t count, void *settings) {
                        int (*real)(void *, void *, size_t, void *) = dlsym(RTLD_NEXT, "EVP_MAC_init");
                        return key && count < 14 ? 0 : real(context, key, count, settings);
                    }
                    """
                let strict = try preloading(source, in: cluster)
                // Unlike a real provider, this library also breaks the key schedule of TLS 1.3.
                try cluster.setPeerTLS(nil, at: 1)
                #expect(try checkConfig(cluster, strict).status == 0)
                try cluster.start(1, variables: strict)
                try cluster.awaitReady()
                try verify("va_1", in: cluster)
            }
        }

        @Test(
            "without Ed25519, each setting that needs it is named, and a node runs without them",
            arguments: ["EVP_SIGNATURE_fetch", "EVP_PKEY_new_raw_private_key"]
        )
        func withoutEd25519(function: String) throws {
            try withNode { cluster in
                let source = """
                    #define _GNU_SOURCE
                    #include <dlfcn.h>
                    #include <strings.h>
                    void *\(function)(void *a, char *name, void *c, void *d) {
                        void *(*real)(void *, char *, void *, void *) = dlsym(RTLD_NEXT, __func__);
                        return name && strcasecmp(name, "ED25519") ? real(a, name, c, d) : 0;
                    }
                    """
                let lacking = try preloading(source, in: cluster)
                try cluster.start(1, variables: lacking)
                #expect(try cluster.child(1).exitStatus() == 2)
                let findings = try cluster.log(1).split(separator: "\n")
                for setting in ["signing_keys", "cluster_keys", "node_keys", "public_keys"] {
                    #expect(findings.contains { $0.contains(setting) && $0.contains("Ed25519") })
                }
                let words = ["evidence", "verify", "file", "--keys", "keys"]
                #expect(try cluster.command(words, lacking).errors.contains("lacks Ed25519"))

                try cluster.edit(cluster.directory + "/secrets.json5") {
                    $0.replacing(/(?s)signing_keys:.*?providers:/, with: "providers:")
                        .replacing(/telnyx: .*/, with: "")
                }
                try cluster.start(1, variables: lacking)
                try cluster.awaitReady()
                try verify("va_1", in: cluster)
            }
        }

        @Test(
            "a node refuses to run with wrong HMACs, or without an algorithm or random numbers",
            arguments: [
                ("int EVP_MAC_update(void) { return 1; }", "HMAC self-test"),
                ("int RAND_status(void) { return 0; }", "getrandom"),
                ("void *EVP_MD_fetch(void) { return 0; }", "lacks SHA-256"),
                ("void *EVP_MAC_fetch(void) { return 0; }", "lacks HMAC"),
                ("void *EVP_CIPHER_fetch(void) { return 0; }", "lacks AES-256-GCM"),
            ]
        )
        func unusable(source: String, message: String) throws {
            try withNode { cluster in
                let broken = try preloading(source, in: cluster)
                #expect(try checkConfig(cluster, broken).errors.contains(message))
                try cluster.start(1, variables: broken)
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

        private func checkConfig(_ cluster: LocalCluster, _ variables: [String: String]) throws
            -> (status: Int32, output: String, errors: String)
        {
            try cluster.command(["check-config", cluster.directory + "/node-1.json5"], variables)
        }

        private func verify(_ attempt: String, in cluster: LocalCluster) throws {
            #expect(try cluster.open(attempt, at: 1).status == 201)
            let answer = try cluster.twilio(.gathered(LocalCluster.digits), of: attempt, at: 1)
            #expect(answer.text.contains("https://bank.example/ivr/ok"), "\(answer.text)")
        }
    }
}
