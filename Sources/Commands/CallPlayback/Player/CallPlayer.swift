package import Client
import HTTP
package import Providers
import Reactor
package import Verification

/// Plays one call as a voice platform would: it sends the status callbacks and runs the documents that it gets.
package struct CallPlayer {
    package struct Options: Sendable {
        /// Status callbacks are delivered after the call, with their old event times.
        let isLate: Bool
        /// Status callbacks are delivered out of order.
        let reorders: Bool
        /// The caller hangs up after waiting this long without being asked for keys.
        package var maxWait: Duration
        /// Added to the error if a node refuses the signature.
        var signatureAdvice = ""

        package init(isLate: Bool, reorders: Bool, maxWait: Duration = .seconds(120)) {
            (self.isLate, self.reorders, self.maxWait) = (isLate, reorders, maxWait)
        }
    }

    /// The URLs of a create-call request, which replace those in the platform's settings.
    package struct URLs: Sendable {
        let voice: CallURL
        let fallback: CallURL?
        let status: CallURL?
        /// The statuses to report, by Twilio's names for them.
        let events: [String]

        package init(voice: CallURL, fallback: CallURL?, status: CallURL?, events: [String]) {
            (self.voice, self.fallback, self.status, self.events) = (
                voice, fallback, status, events
            )
        }

        fileprivate func url(for event: CallEvent) -> CallURL? {
            guard let reported = event.status else { return voice }
            let name =
                switch reported {
                case .answered: "answered"
                case .ended: "completed"
                case .initiated, .ringing: event.twilioStatus
                }
            return events.contains(name) ? status : nil
        }
    }

    /// A point at which a real call takes time.
    package enum Delay {
        case ringing
        /// Between the end of the call and its late status callbacks.
        case lateDelivery
    }

    private enum Next {
        case request(CallEvent.Kind, CallLink)
        case end
        /// With the current document's URL for reporting it, if there is one.
        case callerHangsUp(CallLink?)
    }

    /// More than any dialogue has, so that a faulty server cannot keep a call going.
    private static let maxDocuments = 1000

    private let platform: any PlatformClient
    /// Empty for an inbound call, whose attempt the backend opens.
    private let attempt: String
    private let urlToken: String
    private let call: String
    private let transport: CallTransport
    private let options: Options
    private let urls: URLs?
    private let backend: LocalBackend?
    private let delay: (Delay) -> Void

    package init(
        platform: any PlatformClient,
        attempt: String,
        urlToken: String,
        call: String,
        transport: CallTransport,
        options: Options,
        urls: URLs? = nil,
        backend: LocalBackend? = nil,
        delay: @escaping (Delay) -> Void = { _ in }
    ) {
        (self.platform, self.attempt, self.urlToken, self.call) = (
            platform, attempt, urlToken, call
        )
        (self.transport, self.options, self.urls, self.delay) = (transport, options, urls, delay)
        self.backend = backend
    }

    /// Plays a call that nobody picks up.
    package func playUnanswered(_ end: EndStatus) throws(CommandFailure) {
        _ = try send(event(.status(.initiated)), to: nil)
        delay(.ringing)
        try report(end)
    }

    /// Sends the call's last status callback.
    package func report(_ end: EndStatus) throws(CommandFailure) { try report(status: .ended(end)) }

    package func report(status: CallStatus) throws(CommandFailure) {
        _ = try send(event(.status(status)), to: nil)
    }

    /// Returns when the call has ended; a target is requested only if `backend` serves it.
    package func play(_ caller: any Caller) throws(CommandFailure) {
        var setup: [CallEvent] = []
        for status in [CallStatus.initiated, .ringing, .answered] {
            if status == .answered { delay(.ringing) }
            let next = event(.status(status))
            setup.append(next)
            if !options.isLate, !options.reorders { _ = try send(next, to: nil) }
        }
        var (early, late) = ([CallEvent](), [CallEvent]())
        if options.isLate {
            (early, late) = ([], options.reorders ? setup.reversed() : setup)
        } else if options.reorders {
            (early, late) = ([setup[2], setup[0]], [setup[1]])
        }
        func finish(at link: CallLink?) throws(CommandFailure) {
            let ended = event(.status(.ended(.completed)))
            if options.isLate { delay(.lateDelivery) }
            for status in options.reorders ? [ended] + late : late + [ended] {
                _ = try send(status, to: status.kind == ended.kind ? link : nil)
            }
        }
        for status in early { _ = try send(status, to: nil) }
        let hangupLink: CallLink?
        do {
            hangupLink = try converse(with: caller)
        } catch {
            // A call that stays live would keep the next one from being verified.
            if error.status != .unreachable { try? finish(at: nil) }
            throw error
        }
        try finish(at: hangupLink)
    }

    /// Runs documents until the call ends, and returns the URL at which to report the caller's hang-up, if any.
    private func converse(with caller: any Caller) throws(CommandFailure) -> CallLink? {
        var (kind, link) = (CallEvent.Kind.first, CallLink?.none)
        var waitsSince = ContinuousClock.now
        for _ in 0..<Self.maxDocuments {
            var request = event(kind)
            if case .first = kind { request.isAnsweredByMachine = caller.isMachine }
            if case .gathered = kind { request.hasTimedOut = caller.hasTimedOut }
            guard let page = try fetch(request, from: link) else { return nil }
            var document: CallDocument
            do throws(DocumentError) {
                document = try platform.document(page.body, from: page.url)
            } catch {
                throw CommandFailure(.no, "\(platform.name) cannot run the response: \(error)")
            }
            document.amounts = page.delivery?.amounts
            var next = try run(document, recordings: page.delivery?.recordings ?? [:], caller)
            if case .request = next {
                if document.asksForKeys {
                    waitsSince = .now
                } else if waitsSince.duration(to: .now) > options.maxWait {
                    next = .callerHangsUp(document.hangupLink)
                } else if page.delivery?.isHold != true {
                    try caller.wait()
                }
                if caller.hasHungUp { next = .callerHangsUp(document.hangupLink) }
            }
            switch next {
            case .request(let nextKind, let nextLink): (kind, link) = (nextKind, nextLink)
            case .end: return nil
            case .callerHangsUp(let link):
                transport.note(CallNote(kind: .hangup, who: CallNote.caller))
                return link
            }
        }
        throw CommandFailure(.no, "the call has not ended after \(Self.maxDocuments) documents")
    }

    /// Requests the next document from the user's backend or from a node; only a node's has a `delivery`.
    private func fetch(_ event: CallEvent, from link: CallLink?) throws(CommandFailure)
        -> (body: [UInt8], url: CallURL, delivery: CallTransport.Delivery?)?
    {
        guard let backend, let url = link?.url ?? urls?.voice, ownURL(url) == nil,
            backend.serves(url),
            let request = platform.request(for: event, to: CallLink(url), now: event.time)
        else { return try send(event, to: link).map { ($0.response.body, $0.request.url, $0) } }
        note(.fetched, "\(url.origin)\(url.path)")
        return (try backend.send(request), url, nil)
    }

    private func run(_ document: CallDocument, recordings: [String: String], _ caller: any Caller)
        throws(CommandFailure) -> Next
    {
        func hear(_ speech: CallDocument.Speech) {
            let text = (speech.isRecording ? recordings[speech.text] : nil) ?? speech.text
            transport.note(
                CallNote(kind: .heard, who: CallNote.caller, text: text, language: speech.language)
            )
        }
        var said: [CallDocument.Speech] = []
        steps: for step in caller.steps(of: document) {
            switch step {
            case .say(let speech):
                hear(speech)
                try caller.hear(speech)
                said.append(speech)
            case .pause(let seconds):
                note(.pause, "\(seconds)")
                caller.pause(seconds: seconds)
            case .sendDigits(let digits): note(.pressed, digits)
            case .gather(var gather):
                gather.prompts.forEach(hear)
                // A prompt that no key may interrupt comes before the gather.
                (gather.prompts, gather.heardPrompts) = (said + gather.prompts, said.count)
                guard case .press(let keys) = try caller.answer(gather) else {
                    return .callerHangsUp(document.hangupLink)
                }
                let entry = gather.entry(of: keys)
                transport.note(
                    entry.isEmpty
                        ? CallNote(kind: .silence, who: CallNote.caller)
                        : CallNote(kind: .pressed, who: CallNote.caller, text: entry)
                )
                if !entry.isEmpty || gather.postsSilence {
                    return .request(.gathered(entry), gather.action)
                }
            case .redirect(let link):
                if ownURL(link.url) != nil || backend?.serves(link.url) == true {
                    return .request(.redirect, link)
                }
                note(.sent, link.url.text)
                try caller.leave(for: link.url.text)
                return .end
            case .return(let state, let url):
                note(.returned, state)
                if !url.isEmpty { note(.sent, url) }
                return .end
            case .hangup: break steps
            }
        }
        note(.hangup, nil)
        return .end
    }

    /// A URL of this attempt, with a proxy's path prefix moved into the origin; `nil` for any other.
    ///
    /// A backend may send the call to the fixed URL, and so to any attempt.
    private func ownURL(_ url: CallURL) -> CallURL? {
        if backend != nil, transport.file.nodes.contains(where: { $0.public == url.origin }),
            ["/v1/callbacks/\(platform.name)/", "/v1/\(platform.name)/"].contains(
                where: "\(url.path)/".hasPrefix
            )
        {
            return url
        }
        guard !attempt.isEmpty else { return nil }
        let paths = [false, true].map { APIPath.callback(platform.name, attempt, isAlias: $0) }
        guard let path = paths.first(where: { url.path.hasSuffix($0) }) else { return nil }
        let prefix = url.path.dropLast(path.count)
        return CallURL(
            origin: "\(url.origin)\(prefix)",
            target: String(url.target.dropFirst(prefix.count))
        )
    }

    /// Sends an event to a document's URL, or else to the one in the platform's settings.
    private func send(_ event: CallEvent, to link: CallLink?) throws(CommandFailure)
        -> CallTransport.Delivery?
    {
        var target: String?
        if let link {
            guard let url = ownURL(link.url) else {
                throw CommandFailure(.no, "a document names \(link.url.text), which is not Verdict")
            }
            transport.prefer(origin: url.origin)
            target = url.target
        } else if let urls {
            guard let url = urls.url(for: event) else { return nil }
            transport.prefer(origin: url.origin)
            target = url.target
        }
        let fallback =
            link?.fallbackURL.flatMap(ownURL) ?? (event.status == nil ? urls?.fallback : nil)
        let delivery = try transport.send(
            event.summary,
            from: platform.name,
            fallbackOrigin: fallback?.origin
        ) { node, failed in
            var event = event
            var own = platform.link(to: attempt, at: node.public, urlToken: urlToken)
            if failed != nil, platform.hasFallbackURL, event.status == nil {
                event.failedURL = failed
                if let urls {
                    own.url.target = (urls.fallback ?? urls.voice).target
                } else if platform.hasFixedFallbackURL {
                    own.url.target = "/v1/callbacks/\(platform.name)?fallback=1"
                }
            } else if failed != nil, let fallback {
                (own.url.target, own.credentials) = (fallback.target, link?.fallbackCredentials)
            } else if let target {
                // As a load balancer would, if the URL's own node is down.
                (own.url.target, own.credentials) = (target, link?.credentials)
            }
            return platform.request(for: event, to: own, now: Clock.wallMilliseconds())
        }
        // An inbound call can end before the backend has opened an attempt.
        if attempt.isEmpty, event.status != nil, delivery?.response.status == 404 { return nil }
        if let delivery, !delivery.isSuccess {
            throw CommandFailure(
                .no,
                "node \(delivery.node.node) refused \(platform.name)'s request (\(event.summary)): "
                    + delivery.response.problemText
                    + (delivery.response.status == 403 ? options.signatureAdvice : "")
            )
        }
        return delivery
    }

    private func event(_ kind: CallEvent.Kind) -> CallEvent {
        CallEvent(kind: kind, call: call, time: Clock.wallMilliseconds())
    }

    private func note(_ kind: CallNote.Kind, _ text: String?) {
        transport.note(CallNote(kind: kind, who: platform.name, text: text))
    }
}

extension CallDocument {
    fileprivate var asksForKeys: Bool {
        steps.contains { if case .gather = $0 { true } else { false } }
    }
}

extension CallEvent {
    fileprivate var summary: String {
        switch kind {
        case .first: "first request"
        case .gathered(let digits): digits.isEmpty ? "no digits" : "digits"
        case .redirect: "next step"
        case .status(.answered): "status answered"
        case .status: "status \(twilioStatus)"
        }
    }
}
