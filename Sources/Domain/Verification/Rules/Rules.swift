/// What a feature level means: the one place that says which level has brought which rule.
///
/// It is internal, because only stored data needs older rules; other modules know `FeatureLevel.floor`.
/// It is derived and never stored. An attempt keeps the rules of its open, so its recomputed responses never change.
/// The cluster has the rules of the active level, and a callback those of the node that received it.
struct Rules: Sendable {
    fileprivate let level: FeatureLevel

    // MARK: Level 2

    // Once this level is active, a level-1 attempt's new callbacks also get numbered keys, and only one of its calls
    // passes. After the retention period that call is unknown, so every call is ended.

    /// Flows have call settings, languages and variables, and each answer names its prompt.
    var hasCallSettings: Bool { level >= .two }
    /// Only one call of a verified attempt goes to the verified target.
    var verifiesOneCall: Bool { level >= .two }
    /// Digits get a `DigitsCheck`, and other digits under a known key are a new entry.
    var classifiesEntries: Bool { level >= .two }
    /// A full attempt still records what decides it, and what starts or ends a call.
    var decidesWhenFull: Bool { level >= .two }
    /// Digits that come with a call's last status also end the call.
    var endsCallWithDigits: Bool { level >= .two }
    /// Timelines have each callback's client and public origin, and who has answered.
    var recordsCallDetails: Bool { level >= .two }
    /// A subject's attempts are linked, and their wrong codes count towards a lock.
    var tracksSubjects: Bool { level >= .two }
    /// An attempt can be found by its calls.
    var indexesCalls: Bool { level >= .two }
    /// Outcomes are appended to the feed, and nodes sign its checkpoints.
    var hasFeed: Bool { level >= .two }

    // MARK: Level 3

    // Once this level is active, an older attempt's first fraud report raises an alert too, and its wrong codes count
    // under their flow. Those from before the activation have no flow.

    /// Prompts are recorded, and a key that is no secret counts only from a call that was given one.
    var requiresPromptBeforeKey: Bool { level >= .three }
    /// A fraud report is never lost, even a late one: the caller is thanked, and outcomes give the reason.
    var acknowledgesFraud: Bool { level >= .three }
    /// Entries that use no try, such as late ones, cannot be used to test many guesses.
    var limitsFreeGuesses: Bool { level >= .three }
    /// A proof has the flow, and a digest of the subject and the variables.
    var bindsProofs: Bool { level >= .three }
    /// Only the client that opened an attempt may repeat the open.
    var comparesOpeners: Bool { level >= .three }
    /// The newest open that names a call serves it, unless its client may not take the call over.
    var letsOpensTakeCalls: Bool { level >= .three }
    /// Flows have limits of their own on guesses and attempts, and locks after fraud.
    var limitsPerFlow: Bool { level >= .three }
    var placesCalls: Bool { level >= .three }
    var hasAlerts: Bool { level >= .three }
    /// Log time drives periodic upkeep, and the log may be shorter than the retention time.
    var hasUpkeep: Bool { level >= .three }

    // MARK: Level 4

    // A level-3 attempt serves only its newest dial's call, and has a dial deadline only until that call reports. Once
    // this level is active, its checks count as unjudged too.

    /// Flows can draw digits for each call, or speak their prompt in full before a secret.
    var hasEntriesForPeople: Bool { level >= .four }
    /// Repeats under the key of an ignored entry do not tell whether it was the code.
    var hidesIgnoredGuesses: Bool { level >= .four }
    /// Entries that a checker has seen without a verdict count towards a lock.
    var limitsFailedChecks: Bool { level >= .four }
    /// Neither an open with other limits nor the erasure of one attempt ends a subject's protections.
    var keepsProtections: Bool { level >= .four }
    /// A locked subject's call is not given the request or the code.
    var silencesLockedCalls: Bool { level >= .four }
    /// After a hold or a visit to the agent, a PIN gets a step that no earlier PIN has used.
    var renumbersChecks: Bool { level >= .four }
    /// An attempt whose checks are used up ends after the grace period.
    var endsUncheckableAttempts: Bool { level >= .four }
    /// A dialled call that stays silent for too long counts as ended.
    var presumesCallEnds: Bool { level >= .four }
    /// Another ring avoids the carriers that have failed, and takes nothing away unless it leads to a call.
    var ringsWithoutHarm: Bool { level >= .four }
    /// A person who has verified the attempt elsewhere hears that, and not that the call has failed.
    var saysAlreadyHandled: Bool { level >= .four }
    /// A dial can have an extension or name its carrier, and all spellings of a number count as one.
    var hasCallees: Bool { level >= .four }
    /// An outcome says that its dial was never followed by a callback.
    var explainsSilentDials: Bool { level >= .four }

    // MARK: Level 5

    // Opens also carry their variables' spoken words, and flows have an entry prompt.

    /// Generated codes and drawn digits never end in the fraud key or the agent key.
    var reservesKeys: Bool { level >= .five }
    /// Where several digits are asked for, a fraud digit without `#` counts only when it is repeated.
    var confirmsLoneFraudKey: Bool { level >= .five }
    /// The wrong code that locks a subject rejects its attempt.
    var rejectsLockingGuess: Bool { level >= .five }
    /// Silence sends a dialled call to the agent only after a sign of a person.
    var keepsMailboxesFromAgents: Bool { level >= .five }
    /// Outcomes have a cause, a carrier and a country; silences and the errors of checks are recorded.
    var explainsOutcomes: Bool { level >= .five }
    /// Seconds for a dial's request, the carrier's setup and the callback; Bandwidth's setup can take 30.
    var dialMarginSeconds: UInt32 { level >= .five ? 35 : 20 }

    // MARK: Level 6

    /// Dates can be set back after a wrong clock, and retention follows only a confirmed date.
    var hasCalendar: Bool { level >= .six }
    /// An open records what was guessed about its amounts.
    var warnsOfAmounts: Bool { level >= .six }
    /// Generated codes and drawn digits do not begin with the fraud key or the agent key either.
    var reservesFirstKey: Bool { level >= .six }
    /// No part of a code reports fraud, a repeated fraud key does, and an unconfirmed one stays visible.
    var toleratesPauses: Bool { level >= .six }
    /// A cause follows from all of a call's reports in any order, and a declined call is busy.
    var mergesCallReports: Bool { level >= .six }
    /// A deadline that passed while nothing could be committed has the cause `outage`.
    var explainsOutages: Bool { level >= .six }

    // MARK: Level 7

    /// A dial is refused if it would wait too long for its carrier.
    var limitsDialQueue: Bool { level >= .seven }
    /// A dialled call is accepted only from the platform and account that placed it.
    var bindsCallsToAccounts: Bool { level >= .seven }
    /// An outcome names the client or key of its deciding callback.
    var namesDecidingClient: Bool { level >= .seven }
    /// A timeline says when digits had no code to be compared with.
    var explainsMissingCode: Bool { level >= .seven }
    /// Every node applies restore entries, so evidence can say that its outcome follows one.
    var knowsRestores: Bool { level >= .seven }

    // MARK: Level 8

    // A `speak` flow also accepts keypresses during its instructions, and its code typed into the phone reports no
    // fraud. Built-in prompts warn against sharing a code. An open warns of a missing flow.

    /// A JSON response says that its digits were ignored, and the refusal of a reused key has the attempt's state.
    var explainsUncountedCallbacks: Bool { level >= .eight }
    /// Evidence has only values that every released verifier knows.
    var freezesEvidenceValues: Bool { level >= .eight }
    /// A pause also absorbs the lost audio of any dialled call, and the keys beyond an incomplete entry of full length.
    var pausesForEveryLoss: Bool { level >= .eight }

    // MARK: Level 9

    // Guess limits also carry `max_locks`.

    /// The entry that verifies an attempt is told that it has passed, even if it names no call.
    var marksTypedEntries: Bool { level >= .nine }
    /// The response to an open warns of a target that already has a proof.
    var warnsOfOldProofs: Bool { level >= .nine }

    // MARK: Level 10

    /// A restored cluster expires the attempts that were open, since the lost history may have decided them.
    var expiresAttemptsAtRestore: Bool { level >= .ten }
    /// After a few mismatches, the JSON API refuses every entry under their idempotency key.
    var exhaustsKeys: Bool { level >= .ten }
    /// A lone fraud digit stays unconfirmed after a cancel, and if an outage delays it past the expiry.
    var excusesInterruptedSlips: Bool { level >= .ten }
    /// A cluster that has erased anything does not keep its log for the whole retention time.
    var limitsLogAfterErasure: Bool { level >= .ten }
    /// An attempt can be found by a call that was placed, even if no callback has named it.
    var indexesPlacedCalls: Bool { level >= .ten }
    /// Platforms speak the languages that they added in 2025.
    var hasLanguagesOf2025: Bool { level >= .ten }

    // MARK: Level 11

    /// An unlock can carry an idempotency key.
    var takesUnlockKeys: Bool { level >= .eleven }
    /// In a flow with its own guess limit, wrong drawn digits count as wrong codes.
    var countsWrongDraws: Bool { level >= .eleven }
    /// A reported rejection can say that the code was wrong, or that the person reports fraud.
    var takesReasons: Bool { level >= .eleven }
    var hasDisputeStream: Bool { level >= .eleven }
    /// An outcome in the feed names its region.
    var locatesOutcomes: Bool { level >= .eleven }
}

extension FeatureLevel { var rules: Rules { Rules(level: self) } }
extension FlowDefinition { var rules: Rules { level.rules } }
extension OpenAttempt { var rules: Rules { level.rules } }
extension Callback { var rules: Rules { level.rules } }
extension AttemptRecord { var attemptRules: Rules { level.rules } }
extension StateMachine { var clusterRules: Rules { level.rules } }
