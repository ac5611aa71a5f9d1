package import Verification

/// The default prompts of one language.
package struct BuiltInPrompts: Sendable {
    package static let english = BuiltInPrompts(column: 0)

    /// What other regions call the key `#`, for the table's name of it.
    private static let poundKeys: [(tags: [String], usual: String, own: String)] = [
        (["en-gb", "en-uk", "en-ie", "en-au", "en-nz", "en-in", "en-za"], "pound key", "hash key"),
        (["es-mx"], "almohadilla", "gato"),
        (["fr-ca"], "dièse", "carré"),
        (["pt-pt"], "sustenido", "cardinal"),
    ]

    private let column: Int
    /// The language in lower case, for the words that calls hear; `nil` for those of fingerprints and of the built-in flow.
    private var revisedTag: String?

    private init(column: Int) { self.column = column }

    /// Fails for a language that the table lacks; the region is ignored.
    package init?(language: String) {
        guard let column = Self.languages.firstIndex(of: LanguageTag.primary(language)) else {
            return nil
        }
        self.column = column
    }

    /// The words from level 8 on.
    func revised(for language: String) -> BuiltInPrompts {
        var revised = self
        revised.revisedTag = language.lowercased()
        return revised
    }

    private var isRevised: Bool { revisedTag != nil }

    func afterWrongDraw(_ request: String) -> String {
        "\(joined([.wrongDraw])) \(request)"
    }

    package func text(_ prompt: Prompt, in kind: FlowKind, with call: CallSettings? = nil) -> String
    {
        if isRevised, kind == .speak {
            switch prompt {
            case .code: return joined([.neverShare, .codeAndWhere])
            case .replay: return joined([.offerReplay])
            case .keyedCode where call?.offersFraudKey == true:
                return joined([.notOnKeypad, .reportWithPound])
            default: break
            }
        }
        guard let phrase = Self.phrase(prompt, in: kind) else { return "" }
        return joined(call.map { Self.phrases(for: phrase, with: $0) } ?? [phrase])
    }

    /// A greeting and the request, then the keys; they replace the first prompt of `text`.
    ///
    /// Some voices make no pause at a full stop, so "press 9" is never followed by "to approve".
    func opening(of kind: FlowKind, with call: CallSettings) -> [Prompt: String] {
        let request: [Phrase] = [.verificationCall, .needsApproval]
        let pound: [Phrase] = call.minDigits > 0 ? [.endWithPound] : []
        let phrases: [Prompt: [Phrase]] =
            switch kind {
            // The first key silences the instructions, so the digits are announced before them.
            case .approve where call.drawnDigits > 0:
                [.first: request + [.announceDraw], .entry: [.enterDraw, .butReport]]
            case .approve: [.first: request, .entry: [.askToApprove]]
            case .code where call.hasFullPrompt:
                [
                    .first: request,
                    .entry: [.askForCode] + pound + (call.offersFraudKey ? [.butReport] : []),
                ]
            case .speak where call.drawnDigits > 0:
                [
                    .first: [.verificationCall, .announceDraw],
                    .entry: [.drawForCode] + (call.offersFraudKey ? [.butReport] : []),
                ]
            case .speak:
                [
                    .first: [.verificationCall],
                    .entry: [.pressForCode] + (call.offersFraudKey ? [.offerFraudKey] : []),
                ]
            default: [:]
            }
        return phrases.mapValues(joined)
    }

    var starKey: String { joined([.starKey]) }

    private func joined(_ phrases: [Phrase]) -> String {
        let text = phrases.compactMap { Self.table[$0]?[column] }.joined(separator: " ")
        let key = Self.poundKeys.first { $0.tags.contains { revisedTag?.hasPrefix($0) == true } }
        return key.map { text.replacing($0.usual, with: $0.own) } ?? text
    }

    /// Where keys count only after the prompt, the entry comes last.
    private static func phrases(for phrase: Phrase, with call: CallSettings) -> [Phrase] {
        let report: [Phrase] = call.offersFraudKey ? [.reportWithPound] : []
        let pound: [Phrase] = call.minDigits > 0 ? [.endWithPound] : []
        return switch phrase {
        case .askToApprove where call.drawnDigits > 0: [.reportWithPound, .drawToApprove]
        case .offerCode where call.drawnDigits > 0: [.verificationCall] + report + [.drawForCode]
        case .offerCode where call.offersFraudKey: [phrase, .offerFraudKey]
        case .askForCode: report + [phrase] + pound
        // The first prompt follows these three.
        case .wrongCode where call.hasFullPrompt: [.wasWrong]
        case .incompleteCode where call.hasFullPrompt: [.wasIncomplete]
        case .uncheckedCode where call.hasFullPrompt: [.wasUnchecked]
        case .wrongCode, .incompleteCode, .uncheckedCode: [phrase] + pound
        default: [phrase]
        }
    }

    private static func phrase(_ prompt: Prompt, in kind: FlowKind) -> Phrase? {
        switch (prompt, kind) {
        case (.first, .code): .askForCode
        case (.retry, .code): .wrongCode
        case (.first, .confirm): .askToConfirm
        case (.retry, .confirm): .stillWaiting
        case (.first, .speak), (.retry, .speak): .offerCode
        case (.first, .approve), (.retry, .approve): .askToApprove
        // In a `speak` flow the call is not what is verified, and silence is usual.
        case (.otherCall, .speak), (.goodbye, .speak): .thanks
        case (.otherCall, _): .otherCall
        case (.goodbye, _): .noEntry
        case (.incomplete, _): .incompleteCode
        case (.hold, _): .hold
        case (.error, _): .error
        case (.code, _): .readCode
        case (.approved, _): .approved
        case (.fraud, _): .fraud
        case (.lateFraud, _): .lateFraud
        case (.verified, _): .verified
        case (.rejected, _): .rejected
        case (.expired, _): .expired
        case (.agent, _): .agent
        case (.unchecked, _): .uncheckedCode
        case (.handled, _): .handled
        case (.entry, _), (.replay, _), (.keyedCode, _): nil
        }
    }
}
