@testable import TestSupport
@testable import VirtualNodes
import HTTP

/// Somebody whom a team verifies, from the open to the end of the call.
final class Person {
    enum Habit: CaseIterable {
        case passes, mistypesOnce, slipsOnFraudDigit, pausesInEntry, hesitates,
            keysSpokenCodeIntoPhone
        case doesNotAnswer, hangsUp, asksAgainAndAgain, mistypesNumber
        /// A thief has started the request.
        case reportsAndHangsUp, reportsAndConfirms

        var isVictim: Bool { self == .reportsAndHangsUp || self == .reportsAndConfirms }
        var followsPrompts: Bool { !isVictim && self != .doesNotAnswer && self != .hangsUp }

        func fits(_ flow: DayFlow) -> Bool {
            switch self {
            case .passes, .doesNotAnswer, .mistypesNumber: true
            case .mistypesOnce, .hesitates, .hangsUp: flow != .app
            case .slipsOnFraudDigit: flow.needsPoundToReport
            case .pausesInEntry: ![.app, .otp, .payment].contains(flow)
            case .keysSpokenCodeIntoPhone: flow == .otp
            case .asksAgainAndAgain: flow == .login
            case .reportsAndHangsUp, .reportsAndConfirms: flow.hasFraudKey
            }
        }
    }

    static let pin = "4829"
    private static let fraudDigit = "9"
    private static let suppliedCode = "492913"
    private static let furtherRequests = 14

    let attempt: String
    private unowned let day: Day
    private let number: Int
    private let flow: DayFlow
    private let habit: Habit
    private let isDialled: Bool
    private let arrivedAt: Double
    /// Every node had retired the flow before one could open the attempt.
    private var isRefused = false
    private var lastActedAt = 0.0
    private var entries = 0
    /// The number of the entry with which the victim has completed the report.
    private var reportingEntry: Int?
    private var code = ""
    private var call: (any DayCall)?
    private var rings = 0
    private var prompts = 0
    private var readings = 0
    private var rightEntries = 0
    private var hasReported = false
    private var wasLetIn = false
    /// When the right code came too late to count, which disputes the outcome.
    private var disputedAt: Double?

    init(_ day: Day, number: Int, _ flow: DayFlow, _ habit: Habit, isDialled: Bool) {
        self.day = day
        self.number = number
        self.flow = flow
        self.habit = habit
        self.isDialled = isDialled
        attempt = "va_\(number)"
        arrivedAt = day.agenda.now
        day.count(habit)
    }

    // MARK: The open

    func arrive() throws {
        try mistypeNumber(times: habit == .mistypesNumber ? Self.furtherRequests : 0)
    }

    /// Each request has a new attempt ID, and a number in a country that is not allowed.
    private func mistypeNumber(times: Int) throws {
        guard times > 0 else { return try open() }
        let body =
            #"{"flow":"app","subject":"s\#(number)","dial":{"to":"+4420794600\#(10 + times)"}}"#
        try day.backend.open("\(attempt)_\(times)", in: .app, body) { [unowned self] _ in
            day.agenda.after(0.5) { [unowned self] in try mistypeNumber(times: times - 1) }
        }
    }

    private func open() throws {
        let dial = isDialled ? #","dial":{"to":"+1500\#(5_000_000 + number)"}"# : ""
        let members =
            #""flow":"\#(flow)","subject":"s\#(number)","targets":{"verified":"\#(Phone.verifiedTarget)"}\#(challenge())"#
        try day.backend.open(attempt, in: flow, "{\(members)\(dial)}") { [unowned self] response in
            guard response.status < 400 else {
                isRefused = true
                return day.expect(
                    !day.traffic.isOrdinary || day.admin.hasRetired(flow),
                    .openSucceeds,
                    "\(attempt): \(response.text)"
                )
            }
            code = response.text.part(after: #""digits":""#, before: "\"") ?? code
            if !isDialled, habit != .doesNotAnswer { try callIn() }
            guard habit == .asksAgainAndAgain else { return }
            for count in 1...Self.furtherRequests {
                day.agenda.after(Double(count)) { [unowned self] in
                    try day.backend.open("\(attempt)_\(count)", in: flow, "{\(members)}") { _ in }
                }
            }
        }
    }

    private func challenge() -> String {
        switch flow {
        case .pin: code = Self.pin
        case .payment: code = "1"
        case .device, .app: break
        case .login, .transfer, .otp, .legacy, .fresh:
            if habit.isVictim || day.chance(percent: 60) {
                return #","challenge":{"generate":true}"#
            }
            code = Self.suppliedCode
            return #","challenge":{"digits":"\#(code)"}"#
        }
        return ""
    }

    // MARK: The call

    var awaitsRing: Bool {
        isDialled && rings == 0 && !isRefused && day.agenda.now < arrivedAt + DayFlow.expirySeconds
    }
    var callID: String { "CA\(number)" }

    /// The carrier has accepted a dial with these fields.
    func ring(_ dial: [String: String]) {
        rings += 1
        day.expect(rings == 1, .oneRing, attempt)
        guard rings == 1 else { return }
        let call = begin(
            at: dial["Url"] ?? "",
            fallback: dial["FallbackUrl"] ?? "",
            status: dial["StatusCallback"] ?? ""
        )
        call.report(status: "ringing", sequence: 1)
    }

    private func callIn() throws {
        // These IVRs read no code out, and on the JSON API a lone fraud digit is a report.
        let fitsIVR = flow != .otp && habit != .slipsOnFraudDigit
        if day.plan.hasOwnIVRs, fitsIVR, day.chance(percent: 50) { return callOwnIVR() }
        let urls = try day.shuffled(day.cluster.numbers).map {
            "\(try day.cluster.member($0).public)/v1/callbacks/twilio/\(attempt)"
        }
        begin(at: urls[0], fallback: urls[1], status: urls[0])
    }

    private func callOwnIVR() {
        let call = IVRCall(day, attempt: attempt, id: callID) { [unowned self] in try hear($0) }
        self.call = call
        day.agenda.after(day.seconds(2...12)) { [unowned self] in
            try call.answer()
            if flow == .app { confirmInApp() }
        }
    }

    @discardableResult
    private func begin(at url: String, fallback: String, status: String) -> PlatformCall {
        let call = PlatformCall(
            day,
            attempt: attempt,
            id: callID,
            fallbackURL: fallback,
            statusURL: status
        ) { [unowned self] in try hear($0) }
        self.call = call
        day.agenda.after(day.seconds(2...12)) { [unowned self] in
            guard habit != .doesNotAnswer else {
                return call.report(status: "no-answer", sequence: 2)
            }
            try call.answer(at: url)
            if flow == .app { confirmInApp() }
        }
        return call
    }

    private func hear(_ prompt: String) throws -> Reaction {
        let reaction = try react(to: prompt)
        if case .keys = reaction { entries += 1 }
        return reaction
    }

    private func react(to document: String) throws -> Reaction {
        prompts += 1
        if flow == .device { code = Self.drawnDigits(in: document) ?? code }
        if habit.isVictim { return report() }
        if flow == .otp, document.contains("code is") || readings > 0 { return hearCode() }
        switch habit {
        case .hangsUp: return .hangUp
        case .hesitates where prompts == 1: return .silence
        case .mistypesOnce where prompts == 1 && flow != .otp: return .keys(wrongCode)
        case .slipsOnFraudDigit where prompts == 1: return .keys(Self.fraudDigit)
        case .pausesInEntry where prompts == 1: return .keys(String(code.prefix(day.pick([1, 2]))))
        default:
            rightEntries += 1
            return .keys(flow == .otp ? "1" : code)
        }
    }

    private func report() -> Reaction {
        if hasReported {
            guard habit == .reportsAndConfirms else { return .hangUp }
            reportingEntry = reportingEntry ?? entries + 1
            return .keys(Self.fraudDigit, pound: true)
        }
        if flow == .otp, prompts == 1, day.chance(percent: 70) { return .keys("1") }
        hasReported = true
        if flow == .otp {
            // The thief has talked them out of the code. That is a true dispute, whose warning outlasts the day.
            type([code])
            disputedAt = day.agenda.now
        }
        let pound =
            flow.needsPoundToReport && (habit == .reportsAndHangsUp || day.chance(percent: 50))
        if pound || !flow.needsPoundToReport { reportingEntry = entries + 1 }
        return .keys(Self.fraudDigit, pound: pound)
    }

    private func hearCode() -> Reaction {
        readings += 1
        if habit == .keysSpokenCodeIntoPhone, let digit = code.dropFirst(readings - 1).first {
            return .keys(String(digit))
        }
        type(habit == .mistypesOnce ? ["", wrongCode, code] : [code])
        return .hangUp
    }

    private var wrongCode: String { code.dropLast() + (code.hasSuffix("2") ? "3" : "2") }

    private static func drawnDigits(in document: String) -> String? {
        document.firstMatch(of: /(\d),? (\d),? (\d)/).map { "\($0.1)\($0.2)\($0.3)" }
    }

    // MARK: Other channels

    private func type(_ entries: [String]) {
        guard let entry = entries.first else { return }
        day.agenda.after(day.seconds(3...10)) { [unowned self] in
            let body = #"{"event":"digits","digits":"\#(entry)","channel":"web"}"#
            if entry == code { noteLateCode() }
            try day.backend.report(attempt, body, key: "page-\(entries.count)") {
                [unowned self] response in
                lastActedAt = day.agenda.now
                let hasPassed = response.text.contains(#""call_verified":true"#)
                wasLetIn = wasLetIn || hasPassed
                day.expect(
                    habit.isVictim || hasPassed == (entry == code) || !hasPassed && hasMetOutage,
                    .pageLetsIn,
                    "\(attempt): \(response.text)"
                )
                type(Array(entries.dropFirst()))
            }
        }
    }

    /// An outage may hold the right code back until after the deadline, which makes a true dispute.
    private func noteLateCode() {
        let secondsLeft = max(0, arrivedAt + DayFlow.expirySeconds - day.agenda.now)
        day.agenda.after(secondsLeft) { [unowned self] in
            if !wasLetIn, hasMetOutage { disputedAt = day.agenda.now }
        }
    }

    /// Whether a node may warn now that this attempt's outcome is disputed.
    var hasTrueDispute: Bool {
        let isRecent = disputedAt.map { day.agenda.now < $0 + FindingOracle.memorySeconds }
        return isRecent == true || hasStrandedRightEntry
    }

    /// A right entry that waits in a stopped node's intake comes after the decision, which makes a true dispute.
    private var hasStrandedRightEntry: Bool {
        rightEntries > 0 && call?.isEntryHeld == true && call?.endedAt != nil
    }

    private func confirmInApp() {
        day.agenda.after(day.seconds(12...25)) { [unowned self] in
            try day.backend.report(
                attempt,
                #"{"event":"outcome","outcome":"verified","channel":"app"}"#,
                key: "app"
            )
        }
    }

    // MARK: Oracles

    private var hasMetOutage: Bool {
        let end = max(call?.endedAt ?? arrivedAt + DayFlow.expirySeconds, lastActedAt)
        return day.world.hadOutage(during: arrivedAt...end)
    }

    /// A leader that is told to rebuild stops serving at once, so it never sends a dial that it has just claimed.
    private var hasLostDialToRebuild: Bool {
        isDialled && rings == 0
            && day.admin.maintenance.leaderRebuilds.contains { (0...1).contains($0 - arrivedAt) }
    }

    /// An outage may end a call before any node has got the report.
    private var isReportAcknowledged: Bool {
        reportingEntry.map { $0 <= call?.acknowledgedEntries ?? 0 } ?? false
    }

    private var timeline: String {
        (try? day.cluster.timelineResponse(attempt, at: 1).text) ?? "no timeline"
    }

    func judge(outcomes: [String: [Backend.Item]], alerts: [String: [Backend.Item]]) {
        let states = outcomes[attempt]?.compactMap(\.state) ?? []
        let raised = alerts[attempt]?.compactMap(\.type) ?? []
        func expect(_ holds: Bool, _ promise: DayPromise) {
            let story =
                ["\(attempt) in \(flow) \(habit): \(states), alerts \(raised)"]
                + (call?.transcript ?? [holds ? "" : timeline])
            day.expect(holds, promise, story.joined(separator: "\n    "))
        }
        expect(states.count == 1 || isRefused && states.isEmpty, .oneOutcome)
        guard !isRefused else { return }
        guard !habit.isVictim else {
            return expect(
                raised.contains("fraud_reported") || hasMetOutage && !isReportAcknowledged,
                .reportRaisesAlert
            )
        }
        expect(raised.isEmpty, .honestPersonIsFree)
        guard habit.followsPrompts else {
            return expect(states != ["verified"], .nobodyPassesUnasked)
        }
        guard !hasMetOutage, !hasLostDialToRebuild, call?.hasLostBothNodes != true else { return }
        expect(
            states == ["verified"] && (flow == .otp || call?.hasReachedTarget == true),
            .followerPasses
        )
        expect(
            rightEntries <= 1 || call?.mayHaveLostEntry == true,
            .typedOnce
        )
    }
}
