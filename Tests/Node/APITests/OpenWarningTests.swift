@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing
import Verification

@Suite("an open says what it did not do")
struct OpenWarningTests {
    private static let missingFlow = "flow is missing"

    @Test("a missing flow is named until default is configured, and a retry keeps its bytes")
    func missingFlow() throws {
        try withCluster { cluster in
            let first = try cluster.open("va_1", at: 1, body: "{}")
            #expect(first.status == 201 && first.text.contains(Self.missingFlow))
            let named = try cluster.open("va_2", at: 1, body: #"{"flow":"default"}"#)
            #expect(named.status == 201 && !named.text.contains("warnings"))

            try cluster.add(flows: "default: { kind: 'code' }")
            try cluster.reload(2)
            #expect(try cluster.open("va_1", at: 2, body: "{}").text == first.text)
            let meant = try cluster.open("va_3", at: 2, body: "{}")
            #expect(meant.status == 201 && !meant.text.contains("warnings"))
            #expect(try cluster.open("va_3", at: 1, body: "{}").text == meant.text)
        }
    }

    @Test("an ignored query is named without its values")
    func query() throws {
        try withCluster { cluster in
            let body = #"{"flow":"login"}"#
            let first = try cluster.open("va_1?user=ann&digits=482913", at: 1, body: body)
            #expect(first.status == 201 && first.text.contains("user, digits are ignored"))
            #expect(!first.text.contains("482913"))
            #expect(
                try cluster.open("va_1?user=ann&digits=482913", at: 2, body: body).text
                    == first.text
            )
            #expect(
                try cluster.open("va_2?%22&482913", at: 1, body: body).text.contains(
                    "the query is ignored"
                )
            )
            #expect(
                try !cluster.open("va_3?hold_ms=5000", at: 1, body: body).text.contains("warnings")
            )
        }
    }

    @Test("a refusal names the next step")
    func refusals() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.startWithClients()
            let unnamed = try cluster.send(as: "shop", "PUT", "/v1/attempts/va_1", "{}")
            #expect(unnamed.status == 403 && unnamed.text.contains("the flow default was taken"))
            let deleted = try cluster.send(as: "shop", "DELETE", "/v1/attempts/va_1")
            #expect(deleted.status == 405 && deleted.text.contains("cancel an attempt with POST"))
        }
    }
}
