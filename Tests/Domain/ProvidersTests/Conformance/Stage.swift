import Digest
import HTTP
import Providers
import Testing
import Verification

/// One attempt in a real state machine, served to one platform as a node would serve it.
final class Stage {
    static let code = "482913"
    static let verifiedTarget = "https://bank.example/ivr/ok?a=1&b=2#rc=2&rp=ct,rt"
    static let otherOrigin = "https://eu.example.com"

    let platform: Platform
    let provider: any Provider
    let attempt: AttemptID
    let flow: FlowDefinition
    /// The digits that verify the attempt.
    let code: String
    private var machine = StateMachine()
    private var index: UInt64 = 1
    private var now = Platform.seconds * 1000

    init(
        _ platform: Platform,
        kind: FlowKind = .code,
        code: String = Stage.code,
        call: String? = nil,
        variables: [String: String] = [:],
        configure: (inout CallSettings) -> Void = { _ in }
    ) throws {
        self.platform = platform
        provider = try platform.provider()
        attempt = try Example.attempt()
        var flow = FlowDefinition(
            name: "flow",
            kind: kind,
            prompt: "First.",
            retryPrompt: "Again.",
            language: "en-US",
            digits: 6,
            maxTries: 3,
            graceSeconds: 30,
            expirySeconds: 600,
            waitSeconds: 2
        )
        var settings = CallSettings(level: .newest, speech: flow.speech)
        configure(&settings)
        flow.call = settings
        flow.digest = FlowDigest(bytes: SHA256.hash(of: flow.canonicalBytes))
        self.flow = flow
        let generated = Example.keys.digits(
            of: GeneratedCode(salt: .zero, length: 6, in: flow),
            attempt
        )
        self.code = kind == .speak ? generated : kind == .approve ? settings.approveKey : code

        machine.activate(.newest, at: EntryIndex(index), time: LogTime(milliseconds: now))
        apply(.defineFlow(flow))
        var open = OpenAttempt(
            attempt: attempt,
            flow: flow.digest,
            subject: "",
            expiresInSeconds: 600,
            challenge: digest(self.code),
            maxTries: 3,
            targets: [Target(state: .verified, url: Self.verifiedTarget)],
            origin: origin
        )
        open.level = .newest
        open.codeShape = DigitsShape(of: self.code.utf8)
        open.fraudKey = flow.fraudKey.map(digest)
        if flow.hasFraudKey(atEdgeOf: code) { open.stated.insert(.fraudKeyAtEdge) }
        open.call = call
        open.variables = variables.keys.sorted().map {
            Variable(name: $0, value: variables[$0] ?? "")
        }
        apply(.open(open))
    }

    var view: AttemptView? { machine.attempt(attempt) }
    /// The timeline without the open.
    var entries: [TimelineEntry] { Array((machine.timeline(attempt) ?? []).dropFirst()) }

    var fixedURL: String { "\(Example.originText)/v1/callbacks/\(platform.rawValue)" }
    /// The attempt's URL as an operator enters it at the platform.
    var url: String {
        "\(fixedURL)/\(attempt.text)" + (Platform.withURLToken.contains(platform) ? token : "")
    }
    var token: String { "?t=\(Example.keys.urlToken(of: attempt))" }

    func pass(seconds: UInt64) {
        now += seconds * 1000
        apply(.tick)
    }

    // MARK: The platform's side

    func request(
        _ message: Platform.Message,
        to url: String? = nil,
        call: String = "CA1",
        login: String? = nil
    ) throws -> Request {
        try platform.request(
            platform.fields(message, call: call),
            to: String((url ?? self.url).prefix { $0 != "#" }),
            login: login
        )
    }

    @discardableResult
    func send(
        _ message: Platform.Message,
        to url: String? = nil,
        call: String = "CA1",
        login: String? = nil
    ) throws -> Document {
        let url = url ?? self.url
        let received = try receive(request(message, to: url, call: call, login: login), at: url)
        return try Document(respond(to: received), from: url)
    }

    /// Sends a message with some fields changed; `nil` removes one.
    @discardableResult
    func send(_ message: Platform.Message, changing changes: [String: Any?], to url: String? = nil)
        throws -> Document
    {
        let url = url ?? self.url
        var fields = platform.fields(message, call: "CA1")
        for (name, value) in changes { fields[name] = value }
        let received = try receive(platform.request(fields, to: url), at: url)
        return try Document(respond(to: received), from: url)
    }

    @discardableResult
    func press(_ keys: String, at document: Document, call: String = "CA1") throws -> Document {
        let url = try #require(document.gatherURL, "\(document.text)")
        return try send(.keys(keys), to: url, call: call, login: document.login)
    }

    /// Plays a document to its end without pressing a key.
    func stayQuiet(at document: Document) throws -> Document {
        if provider.traits.postsSilence, document.gatherURL != nil {
            return try press("", at: document)
        }
        let url = try #require(document.next, "\(document.text)")
        return try send(.proceed, to: url, login: document.login)
    }

    func hangUp(at document: Document) throws { try send(.hangUp, to: document.hangUpURL) }

    /// Reports digits through the JSON API.
    func report(digits: String, call: String? = nil) throws {
        var callback = Callback(
            attempt: attempt,
            key: try #require(CallbackKey(provider: Callback.ownProvider, chosen: "\(index)")),
            provider: Callback.ownProvider,
            call: call,
            event: .digits,
            sequence: 1,
            digits: digest(digits),
            status: nil,
            outcome: nil,
            channel: "voice",
            occurredAt: nil,
            origin: origin
        )
        callback.level = .newest
        apply(.callback(callback))
    }

    // MARK: The node's side

    /// `url` gives the node's origin; `knowsCall` is false while the fixed URL's attempt has not been looked up.
    func receive(_ request: Request, at url: String? = nil, knowsCall: Bool = true) throws
        -> NormalizedCallback
    {
        let last = String(request.path.split(separator: "/").last ?? "")
        let isFixed = last == platform.rawValue
        let context = CallbackContext(
            origins: [try Example.split(url ?? self.url).origin],
            keys: Example.keys,
            now: WallTime(milliseconds: Platform.seconds * 1000),
            attempt: isFixed ? (knowsCall ? attempt : nil) : AttemptID(last),
            isAtFixedURL: isFixed
        )
        return try provider.receive(request, in: context)
    }

    /// `nil` unless the request is refused as not authentic.
    func refusal(of request: Request) throws -> AuthenticationFailure? {
        do { _ = try receive(request) } catch CallbackError.unauthenticated(let reason) {
            return reason
        }
        return nil
    }

    func callback(_ received: NormalizedCallback) -> Callback {
        var callback = received.callback(
            of: attempt,
            provider: provider.name,
            digits: received.digits.map { Example.keys.digest($0.bytes, of: attempt) }
                ?? received.digitsDigest,
            origin: origin
        )
        callback.level = .newest
        Example.keys.compareWithDraw(&callback)
        return callback
    }

    /// The response of a node without a quorum.
    func hold(_ received: NormalizedCallback, at url: String, movingTo node: String? = nil) throws
        -> Document
    {
        let response = dialogue(received).hold(
            as: callback(received),
            at: WallTime(milliseconds: now),
            movingTo: node.flatMap { PublicOrigin($0) }
        )
        return try Document(#require(response), from: url)
    }

    func dialogue(_ received: NormalizedCallback) -> Dialogue {
        let variables = machine.variables(of: attempt)
        return Dialogue(provider, received, flow: flow, variables: variables, keys: Example.keys)
    }

    func respond(to received: NormalizedCallback) throws -> Response {
        if received.isIgnored { return try #require(provider.acknowledgement(of: received)) }
        var answer: Answer?
        if received.event == .poll {
            answer = machine.pollAnswer(for: attempt, call: received.call)
        } else if case .decided(let decision) = apply(.callback(callback(received))) {
            answer = decision.answer
        }
        return dialogue(received).response(to: try #require(answer))
    }

    @discardableResult private func apply(_ command: Command) -> Applied {
        index += 1
        return machine.apply(command, at: EntryIndex(index), time: LogTime(milliseconds: now))
    }

    private func digest(_ digits: String) -> [UInt8] {
        Example.keys.digest(Array(digits.utf8), of: attempt)
    }

    private var origin: Origin {
        Origin(
            node: 1,
            region: "us-east",
            receivedAt: WallTime(milliseconds: now),
            request: RequestID(node: 1, incarnation: 1, sequence: index)
        )
    }
}
