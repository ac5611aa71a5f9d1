@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("an attempt ID made of a prefix and an unset variable")
struct PlaceholderIDTests {
    @Test(
        "is refused, because all customers would share it",
        arguments: [
            "login-undefined", "login_null", "login:None", "a.b-NULL", "-null",
            "login-00000000-0000-0000-0000-000000000000", "login_00000000000000000000000000000000",
        ]
    )
    func refused(id: String) throws {
        try withCluster(nodes: 1) { cluster in
            let refusal = try cluster.open(id, at: 1)
            #expect(refusal.status == 400 && refusal.problem?.field == "attempt", "\(refusal.text)")
        }
    }

    @Test(
        "an ID that only resembles one is accepted",
        arguments: [
            "login-chris.null", "o-1042-None", "order-0000000000000000",
            "order-00000000000000000007",
            "login-Null", "login-nullarbor", "login.null", "null-7", "login-",
        ]
    )
    func lookalike(id: String) throws {
        try withCluster(nodes: 1) { cluster throws in
            #expect(try cluster.open(id, at: 1).status == 201)
        }
    }

    @Test("one that an earlier release has stored can be repeated, decided and read")
    func stored() throws {
        try withCluster(nodes: 1) { cluster in
            // Puts the flow's definition into the log.
            try cluster.begin("va_0")
            try cluster.openUnchecked("login-undefined", body: VirtualCluster.openBody)
            #expect(try cluster.open("login-undefined", at: 1).status == 200)
            try cluster.guess(VirtualCluster.digits, "login-undefined")
            #expect(try cluster.attempt("login-undefined").state == "verified")
        }
    }
}
