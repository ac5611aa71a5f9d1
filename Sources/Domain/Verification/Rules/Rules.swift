/// What a feature level means: the one place that says which level has brought which rule.
///
/// It is derived and never stored. An attempt keeps the rules of its open, so its recomputed responses never change.
/// The cluster has the rules of the active level, and a callback those of the node that received it.
package struct Rules: Sendable {
    fileprivate let level: FeatureLevel

    // MARK: Level 2

    /// Flows have call settings, languages and variables, and each answer names its prompt.
    package var hasCallSettings: Bool { level >= .two }
    /// Only one call of a verified attempt goes to the verified target.
    package var verifiesOneCall: Bool { level >= .two }
    /// Digits get a `DigitsCheck`, and other digits under a known key are a new entry.
    package var classifiesEntries: Bool { level >= .two }
    /// A full attempt still records what decides it, and what starts or ends a call.
    package var decidesWhenFull: Bool { level >= .two }
    /// Digits that come with a call's last status also end the call.
    package var endsCallWithDigits: Bool { level >= .two }
    /// Timelines have each callback's client and public origin, and who has answered.
    package var recordsCallDetails: Bool { level >= .two }
    /// A subject's attempts are linked, and their wrong codes count towards a lock.
    package var tracksSubjects: Bool { level >= .two }
    /// An attempt can be found by its calls.
    package var indexesCalls: Bool { level >= .two }
    package var hasURLTokens: Bool { level >= .two }
    /// A waiting call's poll is held at the node, instead of pausing at the platform.
    package var holdsPolls: Bool { level >= .two }
    /// A platform's request is told by its URL and subject, not taken for a step or an answer.
    package var tellsRequestsApart: Bool { level >= .two }
    /// A status callback gets an empty document; Twilio logs an error for a response without a content type.
    package var acknowledgesWithDocument: Bool { level >= .two }
    /// Outcomes are appended to the feed, and nodes sign its checkpoints.
    package var hasFeed: Bool { level >= .two }
    package var changesMembers: Bool { level >= .two }

    // MARK: Level 3

    /// Prompts are recorded, and a key that is no secret counts only from a call that was given one.
    package var requiresPromptBeforeKey: Bool { level >= .three }
    /// A fraud report is never lost, even a late one: the caller is thanked, and outcomes give the reason.
    package var acknowledgesFraud: Bool { level >= .three }
    /// Entries that use no try, such as late ones, cannot be used to test many guesses.
    package var limitsFreeGuesses: Bool { level >= .three }
    /// A proof has the flow, and a digest of the subject and the variables.
    package var bindsProofs: Bool { level >= .three }
    /// Only the client that opened an attempt may repeat the open.
    package var comparesOpeners: Bool { level >= .three }
    /// The newest open that names a call serves it, unless its client may not take the call over.
    package var letsOpensTakeCalls: Bool { level >= .three }
    /// Flows have limits of their own on guesses and attempts, and locks after fraud.
    package var limitsPerFlow: Bool { level >= .three }
    /// A `speak` flow can read out the client's code, and an IVR on the JSON API can play it.
    package var speaksSuppliedCodes: Bool { level >= .three }
    package var placesCalls: Bool { level >= .three }
    package var hasAgents: Bool { level >= .three }
    package var hasAlerts: Bool { level >= .three }
    /// An empty or unreadable entry counts as a silence, and the last silence gets a closing prompt.
    package var countsEverySilence: Bool { level >= .three }
    /// A platform gets the nearest language and voice that it lists.
    package var choosesListedVoices: Bool { level >= .three }
    /// Documents give a platform what it needs to go on: the call's ID in URLs, fallback URLs and error handlers.
    package var helpsPlatformsRecover: Bool { level >= .three }
    /// Machine detection is read from every kind of request that has it, and may get a document.
    package var followsDetection: Bool { level >= .three }
    /// Words are heard as written: no key cuts the last ones short, and none are taken for a URL.
    package var protectsSpeech: Bool { level >= .three }
    /// Log time drives periodic upkeep, and the log may be shorter than the retention time.
    package var hasUpkeep: Bool { level >= .three }
    /// A member that leaves tells the leader when it is idle, and the leader waits for that.
    package var reportsDeparture: Bool { level >= .three }

    // MARK: Level 4

    /// Flows can draw digits for each call, or speak their prompt in full before a secret.
    package var hasEntriesForPeople: Bool { level >= .four }
    /// An entry with one of the tones A to D, which no ordinary phone has, counts as a silence.
    package var ignoresLetterTones: Bool { level >= .four }
    /// Repeats under the key of an ignored entry do not tell whether it was the code.
    package var hidesIgnoredGuesses: Bool { level >= .four }
    /// Entries that a checker has seen without a verdict count towards a lock.
    package var limitsFailedChecks: Bool { level >= .four }
    /// Neither an open with other limits nor the erasure of one attempt ends a subject's protections.
    package var keepsProtections: Bool { level >= .four }
    /// A locked subject's call is not given the request or the code.
    package var silencesLockedCalls: Bool { level >= .four }
    /// After a hold or a visit to the agent, a PIN gets a step that no earlier PIN has used.
    package var renumbersChecks: Bool { level >= .four }
    /// An attempt whose checks are used up ends after the grace period.
    package var endsUncheckableAttempts: Bool { level >= .four }
    /// A dialled call that stays silent for too long counts as ended.
    package var presumesCallEnds: Bool { level >= .four }
    /// Another ring avoids the carriers that have failed, and takes nothing away unless it leads to a call.
    package var ringsWithoutHarm: Bool { level >= .four }
    /// A person who has verified the attempt elsewhere hears that, and not that the call has failed.
    package var saysAlreadyHandled: Bool { level >= .four }
    /// A dial can have an extension or name its carrier, and all spellings of a number count as one.
    package var hasCallees: Bool { level >= .four }
    /// An outcome says that its dial was never followed by a callback.
    package var explainsSilentDials: Bool { level >= .four }
    /// Every platform that detects a machine hangs up on it, if the flow says so.
    package var endsDetectedMachines: Bool { level >= .four }

    // MARK: Level 5

    /// Flows can have instructions during which keys count, and `*` as their fraud key.
    package var hasEntryPrompts: Bool { level >= .five }
    /// An open records the words in which its variables are spoken.
    package var pronouncesVariables: Bool { level >= .five }
    /// Generated codes and drawn digits never end in the fraud key or the agent key.
    package var reservesKeys: Bool { level >= .five }
    /// Where several digits are asked for, a fraud digit without `#` counts only when it is repeated.
    package var confirmsLoneFraudKey: Bool { level >= .five }
    /// A pause absorbs lost audio before a request, and surplus keys before a retry.
    package var pausesBeforePrompts: Bool { level >= .five }
    /// The wrong code that locks a subject rejects its attempt.
    package var rejectsLockingGuess: Bool { level >= .five }
    /// Silence sends a dialled call to the agent only after a sign of a person.
    package var keepsMailboxesFromAgents: Bool { level >= .five }
    /// On the JSON API, a final `#` ends an entry and is no part of it.
    package var dropsTerminators: Bool { level >= .five }
    /// Texts are split to a platform's limit, and lose the characters that it would take for markup.
    package var fitsSpeechToPlatforms: Bool { level >= .five }
    /// Outcomes have a cause, a carrier and a country; silences and the errors of checks are recorded.
    package var explainsOutcomes: Bool { level >= .five }
    /// Seconds for a dial's request, the carrier's setup and the callback; Bandwidth's setup can take 30.
    package var dialMarginSeconds: UInt32 { level >= .five ? 35 : 20 }

    // MARK: Level 6

    /// Dates can be set back after a wrong clock, and retention follows only a confirmed date.
    package var hasCalendar: Bool { level >= .six }
    /// An open records what was guessed about its amounts.
    package var warnsOfAmounts: Bool { level >= .six }
    /// Generated codes and drawn digits do not begin with the fraud key or the agent key either.
    package var reservesFirstKey: Bool { level >= .six }
    /// No part of a code reports fraud, a repeated fraud key does, and an unconfirmed one stays visible.
    package var toleratesPauses: Bool { level >= .six }
    /// A cause follows from all of a call's reports in any order, and a declined call is busy.
    package var mergesCallReports: Bool { level >= .six }
    /// A deadline that passed while nothing could be committed has the cause `outage`.
    package var explainsOutages: Bool { level >= .six }
    /// The refusal of a mismatched callback says what its key consists of.
    package var explainsMismatches: Bool { level >= .six }
    /// A data file is rewritten once its oldest record has expired.
    package var compactsPartlyExpiredFiles: Bool { level >= .six }

    // MARK: Level 7

    /// A declined call is busy only if it has rung; networks signal a spam block in the same way.
    package var declinesNeedRing: Bool { level >= .seven }
    /// A dial is refused if it would wait too long for its carrier.
    package var limitsDialQueue: Bool { level >= .seven }
    /// A dialled call is accepted only from the platform and account that placed it.
    package var bindsCallsToAccounts: Bool { level >= .seven }
    /// An outcome names the client or key of its deciding callback.
    package var namesDecidingClient: Bool { level >= .seven }
    /// An open warns of a fraction of a currency without minor units.
    package var warnsOfFractions: Bool { level >= .seven }
    /// A timeline says when digits had no code to be compared with.
    package var explainsMissingCode: Bool { level >= .seven }
    /// Every node applies restore entries, so evidence can say that its outcome follows one.
    package var knowsRestores: Bool { level >= .seven }

    // MARK: Level 8

    /// A JSON response says that its digits were ignored, and the refusal of a reused key has the attempt's state.
    package var explainsUncountedCallbacks: Bool { level >= .eight }
    /// Evidence has only values that every released verifier knows.
    package var freezesEvidenceValues: Bool { level >= .eight }
    /// A `speak` flow has instructions during which keys count, and the built-in prompts have their revised words.
    package var revisesPrompts: Bool { level >= .eight }
    /// A person who keys a spoken code into the phone does not report fraud with its fraud digit.
    package var sparesKeyedCodes: Bool { level >= .eight }
    /// A pause also absorbs the lost audio of any dialled call, and the keys beyond an incomplete entry of full length.
    package var pausesForEveryLoss: Bool { level >= .eight }
    /// A text that is split to a platform's limit keeps its numbers whole.
    package var keepsNumbersWhole: Bool { level >= .eight }
    /// The response to an open warns of a missing flow and of an ignored query.
    package var warnsOfOpens: Bool { level >= .eight }

    // MARK: Level 9

    /// The entry that verifies an attempt is told that it has passed, even if it names no call.
    package var marksTypedEntries: Bool { level >= .nine }
    /// A guess limit can say after how many timed locks only an operator ends the lock.
    package var limitsLocks: Bool { level >= .nine }
    /// The response to an open warns of a target that already has a proof.
    package var warnsOfOldProofs: Bool { level >= .nine }
}

extension FeatureLevel { package var rules: Rules { Rules(level: self) } }
extension FlowDefinition { package var rules: Rules { level.rules } }
extension OpenAttempt { package var rules: Rules { level.rules } }
extension Callback { package var rules: Rules { level.rules } }
extension AttemptRecord { var attemptRules: Rules { level.rules } }
extension StateMachine { package var clusterRules: Rules { level.rules } }
