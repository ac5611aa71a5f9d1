import Providers
import Testing
import Verification

@Suite("each platform is sent a language and a voice that it lists")
struct VoiceConformanceTests {
    /// The language and the voice in the first document, with a space between them.
    private func sent(
        _ platform: Platform,
        _ language: String,
        _ voice: String = ""
    ) throws -> String {
        let stage = try Stage(platform) {
            $0[.first] = Speech("First.", language: language, voice: voice)
        }
        let document = try stage.send(.answer)
        let tag = document.text.firstMatch(of: /(?:language|locale|xml:lang)(?:=|":)"([^"]*)"/)
        return ([tag.map { String($0.1) } ?? "-"] + document.voices).joined(separator: " ")
    }

    /// Each row has `LANGUAGE [VOICE] > LANGUAGE [VOICE]`: the flow's values, and the document's.
    private func expect(_ platform: Platform, _ rows: String) throws {
        for row in rows.split(whereSeparator: { $0 == "\n" || $0 == ";" }) {
            let sides = row.split(separator: ">").map { $0.split(separator: " ").map(String.init) }
            let found = try sent(platform, sides[0][0], sides[0].dropFirst().joined())
            #expect(found == sides[1].joined(separator: " "), "\(platform): \(row)")
        }
    }

    @Test func twilio() throws {
        try expect(
            .twilio,
            """
            de > de-DE; DE-at > de-DE; ja > ja-JP Polly.Mizuki; hi-IN > hi-IN Polly.Aditi
            zh > cmn-CN Polly.Zhiyu; zh-Hant > cmn-TW Google.cmn-TW-Standard-A; sw > en-US
            zh alice > zh-CN alice; de woman > de-DE woman; ja man > ja-JP Polly.Mizuki
            de Polly.Joanna > de-DE; de Polly.Joanna-Neural > de-DE; en-US julie > en-US
            en-GB polly.joanna > en-US Polly.Joanna; de Polly.Hannah-Neural > de-AT Polly.Hannah-Neural
            de Google.de-DE-Wavenet-B > de-DE Google.de-DE-Wavenet-B; de Google.fr-FR-Wavenet-B > de-DE
            de Polly.Future > de-DE Polly.Future; de gcloud.de-DE-Wavenet-B > de-DE
            """
        )
    }

    @Test func signalWire() throws {
        try expect(
            .signalwire,
            """
            fr > fr-FR; pt > pt-BR Polly.Vitoria; th > th-TH gcloud.th-TH-Standard-A
            ja woman > ja-JP woman; de amazon.Joanna:neural > de-DE; de Google.de-DE-Wavenet-B > de-DE
            sw elevenlabs.thomas > sw elevenlabs.thomas; de katrin > de-DE
            """
        )
    }

    @Test func telnyx() throws {
        try expect(
            .telnyx,
            """
            de-DE > de-DE alice; en > en-US; en-GB > en-GB alice; hi > hi-IN alice; th > en-US
            de woman > de-DE alice; en-US woman > en-US woman; de AWS.Polly.Joanna > de-DE alice
            de Polly.Vicki > de-DE Polly.Vicki; th Azure.th-TH-NiwatNeural > th-TH Azure.th-TH-NiwatNeural
            de Azure.en-US-BrianMultilingualNeural > de-DE Azure.en-US-BrianMultilingualNeural
            """
        )
    }

    @Test func vonage() throws {
        try expect(
            .vonage,
            """
            de > de-DE; de-at > de-AT; de-CH > de-DE; pt > pt-BR; pt-AO > pt-PT; es-419 > es-MX
            zh > cmn-CN; zh-Hans-CN > cmn-CN; zh-TW > cmn-TW; zh-HK > yue-CN; ar-EG > ar; no > nb-NO
            en-UK > en-GB; en-GB-WLS > en-GB-WLS; nl > nl-NL; fr-CA-x-bank > fr-CA
            de 2 > de-DE 2; de Polly.Vicki > de-DE; sw 2 > en-US
            """
        )
    }

    @Test func plivo() throws {
        try expect(
            .plivo,
            """
            es-MX > es-MX Polly.Mia; es > es-ES; pt > pt-BR; pt-PT > pt-PT MAN; nl-NL > nl-NL
            ja > ja-JP Polly.Mizuki; hi > hi-IN Polly.Aditi; zh-HK > cmn-CN Polly.Zhiyu; th > en-US
            en-US alice > en-US; de man > de-DE MAN; ru MAN > ru-RU; ja WOMAN > ja-JP Polly.Mizuki
            de Polly.Vicki > de-DE Polly.Vicki; de Polly.Joanna > de-DE; de Polly.Vicki-Neural > de-DE
            pt-PT WOMAN > pt-PT MAN; fr-CA MAN > fr-CA; de-AT MAN > de-DE MAN
            """
        )
    }

    @Test func bandwidth() throws {
        try expect(
            .bandwidth,
            """
            de-AT > de; ja > ja; es-AR > es_MX; en-AU > en_UK; pt > en_US; hi-IN > en_US
            en-US Polly.Joanna > en_US; en-US Julie > en_US julie; de julie > de; de katrin > de katrin
            pt rosa > es_MX rosa
            """
        )
        #expect(try sent(.bandwidth, "zh").hasSuffix(" zhiyu"))
        #expect(try sent(.bandwidth, "nl-NL").hasSuffix(" ruben"))
    }

    @Test("an open list gets the flow's values", arguments: [Platform.jambonz, .vxml])
    func openLists(platform: Platform) throws {
        try expect(platform, "de > de; sw-ke Anna > sw-ke Anna")
    }

    @Test("Vonage speaks Lithuanian and Marathi, except to an attempt whose retries have English")
    func newerLanguages() throws {
        try expect(.vonage, "lt-LT > lt-LT; mr > mr-IN")
        var older = try Stage(.vonage).flow
        older.call = CallSettings(level: FeatureLevel(9)) { _ in Speech("") }
        #expect(
            Speech("", language: "lt-LT").voiceChoice(on: "vonage", in: older).language == "en-US"
        )
    }

    @Test("US English gets no voice", arguments: Platform.allCases)
    func english(platform: Platform) throws {
        #expect(try sent(platform, "en-US").hasSuffix(platform == .bandwidth ? "en_US" : "en-US"))
    }

    @Test("the languages of the built-in prompts are spoken", arguments: Platform.allCases)
    func builtInLanguages(platform: Platform) throws {
        let flow = try Stage(platform).flow
        let lacking = ["en", "es", "fr", "de", "pt", "it", "ja", "hi"].filter {
            Speech("", language: $0).voiceChoice(on: platform.rawValue, in: flow).lacksLanguage
        }
        #expect(lacking == (platform == .bandwidth ? ["pt", "hi"] : []))
    }
}
