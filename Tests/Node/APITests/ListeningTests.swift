@testable import TestSupport
@testable import VirtualNodes
import CallPlayback
import Client
import HTTP
import Providers
import Testing

@Suite("callers hear the right words, and their keys count")
struct ListeningTests {
    private static let languages = ["en-US", "es", "fr", "de", "pt", "it", "ja", "hi"]
    private static let kinds = [
        "'code'", "'code', full_prompt: true, fraud_key: '9'", "'confirm'", "'approve'",
        "'approve', drawn_digits: 3", "'speak'", "'speak', fraud_key: '9'",
        "'speak', drawn_digits: 3, fraud_key: '9'",
    ]
    private static let otp =
        "otp9: { kind: 'speak', on_machine: 'continue', fraud_key: '9', fraud_lock_seconds: 86400 }"

    @Test("a key counts from the moment that a built-in prompt names it", arguments: providerNames)
    func namedKeys(platform: String) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let vendor = try Vendor(platform, in: cluster) { $0 }
            let translations = Self.languages.dropFirst().map { "\($0): {}" }.joined(separator: ",")
            let flows = Self.kinds.enumerated().map {
                "f\($0): { kind: \($1), on_machine: 'continue', languages: { \(translations) } }"
            }
            try cluster.start(flows: flows.joined(separator: ","))
            for (number, kind) in Self.kinds.enumerated() {
                for language in Self.languages {
                    let call = "\(number)-\(language)"
                    let code = kind.hasPrefix("'code'") ? #","challenge":{"digits":"482713"}"# : ""
                    let body = #"{"flow":"f\#(number)","language":"\#(language)"\#(code)}"#
                    let opened = try cluster.open(
                        "va_\(number)\(language.prefix(2))",
                        at: 1,
                        body: body
                    )
                    var link = try vendor.link(to: opened.callbackPath)
                    // A wrong entry, or the key that asks for the code.
                    for event in [CallEvent.Kind.first, .gathered(number == 4 ? "999" : "2")] {
                        let response = try #require(try vendor.send(event, call: call, to: link))
                        let document = try vendor.client.document(response.body, from: link.url)
                        var unheard = ""
                        for step in document.joinedSteps(by: { "\($0) \($1)" }) {
                            if case .say(let speech) = step { unheard += speech.text }
                            if case .gather(let gather) = step { link = gather.action }
                        }
                        // A code and drawn digits are spelled with commas.
                        let keys = unheard.replacing(/[0-9](, [0-9])+/, with: "").filter {
                            $0.isASCII && $0.isNumber
                        }
                        #expect(keys.isEmpty, "\(kind) in \(language): \(unheard)")
                        if kind == "'confirm'" { break }
                    }
                }
            }
        }
    }

    @Test("Vonage speaks Lithuanian to a new attempt")
    func lithuanian() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let vendor = try Vendor("vonage", in: cluster) { $0 }
            try cluster.start(
                flows: "lt: { kind: 'confirm', language: 'lt-LT', prompt: 'Palaukite.' }"
            )
            let opened = try cluster.open("va_1", at: 1, body: #"{"flow":"lt"}"#)
            let link = try vendor.link(to: opened.callbackPath)
            let response = try #require(try vendor.send(.first, call: "call", to: link))
            #expect(String(decoding: response.body, as: UTF8.self).contains("lt-LT"))
        }
    }

    @Test("the greeting comes before the gather, and a reading says what to do with the code")
    func reading() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1", flow: "otp")
            let phone = Phone(cluster, "va_1")
            #expect(try phone.post().text.contains(/verification call.<\/Say><Gather.*Press 1/))
            let words = /Never share.*Your code is.*in the app or website.*<Gather.*Press 1/
            #expect(try phone.press("1").text.contains(words))
        }
    }

    @Test(
        "keying a spoken code into the phone locks nobody, but a report still counts",
        arguments: [
            ("982713", ["9"], true), ("982713", ["1", "9"], false),
            ("982713", ["1", "9", "82713", "9", "982713"], false),
            ("982713", ["1", "9", "", "982713"], false), ("982713", ["1", "9", "9"], true),
            ("982713", ["1", "9", "", "9"], true), ("482713", ["1", "9"], true),
        ]
    )
    func keyedCode(code: String, entries: [String], isReport: Bool) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(flows: Self.otp)
            try cluster.begin("va_1", flow: "otp9", code: code, #""subject":"ann","#)
            let phone = Phone(cluster, "va_1")
            try phone.post()
            for entry in entries {
                // The gather must take the whole entry.
                let length = phone.document.text.firstMatch(of: /numDigits="(\d)"/)
                #expect(length.flatMap { Int($0.1) } ?? 0 >= entry.count)
                _ = entry.isEmpty ? try phone.follow() : try phone.press(entry)
            }
            #expect(try cluster.attempt("va_1").state == (isReport ? "rejected" : "open"))
            let again = try cluster.open("va_2", at: 1, body: #"{"flow":"otp9","subject":"ann"}"#)
            #expect(again.status == (isReport ? 429 : 201))
        }
    }

    @Test("a generated code lacks the fraud digit, so one press after its reading reports")
    func generatedCode() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(flows: Self.otp)
            let body = #"{"flow":"otp9","challenge":{"generate":true}}"#
            for attempt in (0..<40).map({ "va_\($0)" }) {
                let opened = try cluster.open(attempt, at: 1, body: body)
                #expect(opened.text.contains(/"digits":"[0-8]{6}"/))
                #expect(try cluster.open(attempt, at: 1, body: body).body == opened.body)
                let phone = Phone(cluster, attempt, call: "CA\(attempt)")
                try phone.post()
                try phone.press("1")
                try phone.press("9")
                #expect(try cluster.attempt(attempt).state == "rejected")
            }
        }
    }

    @Test("the end of a keyed code is no confirmation, since it has no pound key")
    func doubledDigit() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(flows: Self.otp)
            try cluster.begin("va_1", flow: "otp9", code: "482799")
            let phone = Phone(cluster, "va_1")
            try phone.post()
            try phone.press("1")
            for (key, state) in [("", "open"), ("", "open"), ("#", "rejected")] {
                let action = try #require(phone.document.text.firstMatch(of: /action="([^"]*)"/))
                try phone.post(
                    Phone.query(of: String(action.1)),
                    ["Digits": "9", "FinishedOnKey": key]
                )
                #expect(try cluster.attempt("va_1").state == state)
            }
        }
    }

    @Test("after a decision the caller cannot be asked again, so the fraud digit counts")
    func lateReport() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(flows: Self.otp)
            try cluster.begin("va_1", flow: "otp9", code: "982713")
            let phone = Phone(cluster, "va_1")
            try phone.post()
            try phone.press("1")
            try cluster.report("va_1", #"{"event":"cancel"}"#)
            try phone.press("9")
            #expect(try cluster.get("/v1/attempts/va_1", at: 1).text.contains("fraud_reported_at"))
        }
    }

    @Test("wrong drawn digits are called wrong", arguments: ["approve", "speak"])
    func wrongDraw(kind: String) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(flows: "drawn: { kind: '\(kind)', drawn_digits: 3 }")
            try cluster.ask("va_1", flow: "drawn")
            let phone = Phone(cluster, "va_1")
            #expect(try !phone.post().text.contains("not right"))
            #expect(try phone.press("919").text.contains("Those digits were not right."))
        }
    }

    @Test("a dialled call's first words wait for its audio, and an inbound call's do not")
    func lostAudio() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let carrier = cluster.carrier(201, #"{"sid":"CA1"}"#)
            try cluster.configure([carrier])
            try cluster.startAll()
            _ = try cluster.dial("va_1")
            try cluster.awaitDials(["placed"], [])
            let dialled = Phone(cluster, "va_1")
            let first = try dialled.post(carrier.query(0))
            #expect(first.text.hasPrefix(#"<Response><Pause length="2"/><Gather"#))
            #expect(try !dialled.follow().text.contains("<Pause"))
            #expect(try dialled.post().body == first.body)
            try cluster.begin("va_2")
            #expect(try !Phone(cluster, "va_2", call: "CA2").post().text.contains("<Pause"))
        }
    }

    @Test("a pause takes the keys beyond a full entry, and delays no entry that timed out")
    func surplusKeys() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1", code: "482713")
            let phone = Phone(cluster, "va_1")
            try phone.post()
            #expect(try !phone.press("482").text.contains("<Pause"))
            #expect(try phone.press("48*482").text.hasPrefix(#"<Response><Pause length="2"/>"#))
            #expect(try phone.press("482713").passes)
            #expect(try cluster.attempt("va_1").tries_left == 3)
        }
    }

    @Test("a tag gets the closest translation, and among equals the first in the file")
    func translations() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let languages = "es-MX es-ES fr-FR fr-CA zh-HK zh-CN nb-NO it-IT it-CH de-CH de-AT"
                .split(separator: " ").map { "'\($0)': { prompt: 'Pay {amount}.' }" }
            try cluster.start(
                flows:
                    "pay: { kind: 'approve', on_machine: 'continue', decimal_mark: '.', prompt: 'Pay {amount}.', languages: { \(languages.joined(separator: ",")) } }"
            )
            let rows = [
                ("es-419", "es-MX"), ("es", "es-ES"), ("es-MX", "es-MX"), ("fr", "fr-FR"),
                ("fr_CA", "fr-CA"), ("zh-Hant-HK", "zh-HK"), ("zh_CN_#Hans", "zh-CN"),
                ("no", "nb-NO"), ("es__#u-ms-metric", "es-ES"), ("es_MX_#u-ms-metric", "es-MX"),
                ("it-CH-u-ca-gregory", "it-CH"), ("de", "de-CH"), ("sw", "en-US"),
                ("es_MX_#u-fw-mon-ms-metric-mu-celsius", "es-MX"),
            ]
            for (number, (asked, given)) in rows.enumerated() {
                let body = #"{"flow":"pay","language":"\#(asked)","variables":{"amount":"9 USD"}}"#
                let first = try cluster.open("va_\(number)", at: 1, body: body).text
                #expect(first.contains(#""language":"\#(given)""#), "\(asked): \(first)")
                let sign = body.replacing("9 USD", with: "$9")
                #expect(
                    try cluster.open("sign_\(number)", at: 1, body: sign).status == 201,
                    "\(asked)"
                )
                #expect(try cluster.open("va_\(number)", at: 1, body: body).text == first)
            }
        }
    }

    @Test("a similar region does not replace the flow's own language")
    func ownLanguage() throws {
        let rows = [
            (own: "es-MX", other: "es-ES", asked: "es", given: "es-MX"),
            (own: "es-US", other: "es-MX", asked: "es-CO", given: "es-US"),
            (own: "es-US", other: "es-MX", asked: "es_MX", given: "es-MX"),
            (own: "zh-HK", other: "zh-CN", asked: "zh", given: "zh-HK"),
            (own: "zh-CN", other: "zh-HK", asked: "zh-Hant-HK", given: "zh-HK"),
        ]
        try withCluster(nodes: 1, starts: false) { cluster in
            let flows = rows.enumerated().map {
                "f\($0): { kind: 'approve', on_machine: 'continue', language: '\($1.own)', prompt: 'Pay?', "
                    + "languages: { '\($1.other)': { prompt: 'Pay?' } } }"
            }
            try cluster.start(flows: flows.joined(separator: ","))
            for (number, row) in rows.enumerated() {
                let body = #"{"flow":"f\#(number)","language":"\#(row.asked)"}"#
                let response = try cluster.open("va_\(number)", at: 1, body: body).text
                #expect(response.contains(#""language":"\#(row.given)""#), "\(row): \(response)")
            }
        }
    }

    @Test("a full-width comma does not join a variable to another number")
    func fullWidthComma() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(
                flows:
                    "pay: { kind: 'approve', on_machine: 'continue', prompt: '{card}，{sum}，7，{sum}元，费1，500元' }"
            )
            let body = #"{"flow":"pay","variables":{"card":"4","sum":"500"}}"#
            _ = try cluster.open("va_1", at: 1, body: body)
            let document = try Phone(cluster, "va_1").post().text
            #expect(document.contains("4， 500， 7， 500元，费1，500元"), "\(document)")
        }
    }
}
