// Says in plain words what a timeline's entries mean.
import { causeInWords } from "./causes.js";
import { capitalized, clock, count, duration, shortened } from "./format.js";

/** @typedef {import("./api.js").Attempt} Attempt */
/** @typedef {import("./api.js").Entry} Entry */

/** @type {Record<string, string>} */
const events = {
  opened: "Attempt opened",
  initiated: "Call started",
  ringing: "Ringing",
  answered: "Answered",
  digits: "Digits entered",
  agent: "Agent requested",
  check: "Check started",
  cancel: "Cancelled",
  deadline: "Deadline passed",
  decided: "Decided",
};
/** @type {Record<string, string>} */
const codes = {
  right: "Right digits",
  wrong: "Wrong digits",
  incomplete: "Incomplete digits",
  duplicate: "Same wrong digits again",
  locked: "Digits of a locked subject",
  key_press: "Asked to hear the code",
  fraud: "Fraud reported",
  ignored: "Key ignored",
  agent_key: "Agent key pressed",
  unchecked: "Digits not checked",
};
/** @type {Record<string, Record<string, string>>} where a kind of flow departs from `codes` */
const codesByKind = {
  speak: {
    right: "Right code entered",
    wrong: "Wrong code entered",
    duplicate: "Same wrong code again",
    locked: "Code of a locked subject",
  },
  approve: {
    right: "Approval key pressed",
    wrong: "Wrong key",
    incomplete: "Not a valid key",
    duplicate: "Same wrong key again",
    locked: "Key of a locked subject",
  },
};
/** @type {Record<string, {right: string, wrong: string}>} */
const inputs = {
  code: { right: "the right digits", wrong: "wrong digits" },
  speak: { right: "the right code", wrong: "a wrong code" },
  approve: { right: "the approval", wrong: "a wrong key" },
};
/** @type {Record<string, string>} */
const endings = { completed: "Call ended", busy: "Busy", no_answer: "No answer", failed: "Call failed" };
/** @type {Record<string, string>} */
const unanswered = { busy: "the line was busy", failed: "the call failed", canceled: "the call was cancelled" };

/** @type {Record<string, string>} */
const dispositions = {
  accepted: "It arrived while the attempt was open, and counted.",
  stale: "Its call had already come further, so it changed nothing.",
  late: "It arrived after the decision, so it changed nothing.",
  contradicted: "It claims another outcome, but arrived after the decision.",
  mismatched: "It reused the key of another callback with different content, and was refused.",
};

/** @type {Record<string, {title: string, meaning: string}>} by a dial's status */
const dials = {
  pending: { title: "pending", meaning: "It waits for its turn at the carrier, or for the carrier's response." },
  placed: { title: "placed", meaning: "The carrier took the call." },
  refused: { title: "refused", meaning: "This dial placed no call." },
  unknown: { title: "result unknown", meaning: "The carrier may have placed the call, so it is not sent again." },
};

/**
 * @param {Entry} entry
 * @returns {boolean}
 */
export function decides(entry) {
  return entry.state_before !== entry.state_after;
}

/**
 * Most calls end after the decision, and many backends cancel whatever the state. Neither is a fault.
 * @param {Entry} entry
 * @returns {boolean}
 */
export function isRoutine({ event, code, disposition = "" }) {
  return ["ended", "cancel"].includes(event) && !code && ["late", "contradicted"].includes(disposition);
}

/**
 * @param {Entry} entry
 * @returns {boolean}
 */
function isUncompared({ kind, event, code, disposition }) {
  return kind !== "confirm" && event === "digits" && !code && disposition === "late";
}

/**
 * Drawn digits are neither a key nor a code, so an entry that may have them is worded as plain digits.
 * @param {Entry} entry
 * @returns {string} the kind of flow whose words suit the entry
 */
function wording({ kind = "", takesOneKey, code, call, channel }) {
  const mayBeDrawn = kind === "approve" ? !takesOneKey : code !== "right" && call && channel === "voice";
  return mayBeDrawn ? "code" : kind;
}

/**
 * Why digits got no verdict.
 * @param {Entry} entry
 * @returns {string}
 */
function whyUnchecked({ checker, detail, state_before: before }) {
  if (checker) return `Checker ${checker} gave no verdict${detail ? ` (${detail})` : ""}, so no try was used.`;
  if (before !== "open") return "It arrived after the decision, so the checker was not asked.";
  return "The checker was not asked, as the attempt or its subject had no check to spare. No try was used.";
}

/**
 * What a callback did to the attempt.
 * @param {Entry} entry
 * @returns {string}
 */
export function effect(entry) {
  const { code, disposition = "", state_before: before } = entry;
  if (entry.dial) return dials[entry.status || ""].meaning;
  if (entry.event === "check") return "A try was reserved, so that the node could ask the checker about the digits.";
  if (decides(entry)) return "This callback decided the attempt.";
  if (disposition === "mismatched") return dispositions.mismatched;
  if (isRoutine(entry)) return "The attempt was already decided, so it changed nothing. That is normal.";
  if (entry.turned_away && before === "open") return "The attempt is meant for another call, so it changed nothing.";
  const transfer = "The call went to an agent, without a proof. The attempt stayed open.";
  if (code === "unchecked") return whyUnchecked(entry) + (entry.transferred ? ` ${transfer}` : "");
  if (entry.transferred) return transfer;
  if (entry.kind === "confirm" && entry.event === "digits" && !code) return "This flow has no code to compare.";
  if (code === "ignored") return "The key answered no prompt, or its call was being ended, so it did not count.";
  if (code === "fraud" && before !== "open") return "It arrived after the decision, which stands. The report is kept.";
  const limit = " Late digits use no try, so they are not always compared with the code.";
  return dispositions[disposition] + (isUncompared(entry) ? limit : "");
}

/**
 * @param {Entry} entry
 * @returns {string}
 */
export function title(entry) {
  if (entry.dial) return `Dial ${entry.dial}: ${dials[entry.status || ""].title}`;
  if (entry.reason === "not_placed") return "Call not placed";
  if (entry.reason === "no_callback") return "Call never reported";
  if (entry.code === "locked" && entry.event === "answered") return "Answered while locked";
  if (entry.code === "wrong" && entry.event === "outcome") return "Reported a wrong code";
  if (entry.code) return (codesByKind[wording(entry)] || {})[entry.code] || codes[entry.code] || entry.code;
  if (entry.event === "agent" && entry.provider !== "verdict") return "No key pressed";
  if (entry.event === "digits" && entry.takesOneKey) return "Key pressed";
  if (entry.event === "ended") return endings[entry.status || ""] || "Call cancelled";
  if (entry.event === "cancel" && isRoutine(entry)) return "Cancel after the outcome";
  if (entry.event === "outcome") return `Reported ${entry.outcome}`;
  if (entry.answered_by && entry.event === "answered") return `Answered by a ${entry.answered_by}`;
  if (entry.event === "answered" && !asksForStep(entry)) return "Answered (status report)";
  return events[entry.event] || entry.event;
}

/**
 * How a callback's arrival departs from the plain case.
 * @param {Entry} entry
 * @param {Entry[]} earlier the entries of its lane that were committed before it
 * @returns {string[]}
 */
export function remarks(entry, earlier) {
  const { occurred_at: occurred = "", received_at: received = "" } = entry;
  const transit = Date.parse(received) - Date.parse(occurred);
  const wait = Date.parse(entry.at) - Date.parse(received);
  // Many platforms give whole seconds.
  const isOvertaken =
    occurred && earlier.some((other) => (other.occurred_at || "").slice(0, 19) > occurred.slice(0, 19));
  return [
    entry.carrier && `through ${entry.carrier}`,
    entry.detail,
    entry.checker && `${["right", "wrong"].includes(entry.code || "") ? "judged by" : "checker"} ${entry.checker}`,
    entry.silence && "then no key arrived",
    transit >= 3000 && `arrived after ${duration(transit)}`,
    wait >= 2000 && `waited ${duration(wait)} to commit`,
    isOvertaken && "out of order",
    entry.repeats && `repeated ${entry.repeats}×`,
    isUncompared(entry) && "not compared",
    isTurnedAway(entry) && "turned away",
  ].flatMap((remark) => (remark ? [remark] : []));
}

/**
 * Whether the sender acts on the answer; a platform's status callback is only acknowledged.
 * @param {Entry} entry
 * @returns {boolean}
 */
function asksForStep({ provider, event, key = "" }) {
  if (provider === "verdict" || event === "digits" || event === "agent") return true;
  return event === "answered" && /\/(-|~fallback-\w+)$/.test(key);
}

/**
 * Whether a caller was on the line and was refused.
 * @param {Entry} entry
 * @returns {boolean}
 */
function isTurnedAway(entry) {
  const isOnLine = ["answered", "digits", "agent"].includes(entry.event) && asksForStep(entry);
  return Boolean(entry.turned_away && entry.call) && isOnLine;
}

/**
 * @param {Entry} entry
 * @returns {string}
 */
export function answer(entry) {
  if (entry.disposition === "mismatched") {
    return entry.provider === "verdict" ? "Refused with status 422" : "That of the first callback with this key";
  }
  if (!entry.answer) return "";
  const { action, url, tries_left: tries = 0 } = entry.answer;
  if (action === "none" || !asksForStep(entry)) return "Acknowledged";
  if (action === "redirect") return `Sent to ${entry.transferred ? "the agent at " : ""}${url}`;
  if (action === "wait") return "Told to wait";
  if (action === "hangup") return isTurnedAway(entry) ? "Turned away, and told to hang up" : "Told to hang up";
  if (entry.code === "ignored") return "Given the prompt";
  if (entry.code === "key_press") return "The code was read out";
  const left = `${count(tries, "try", "tries")} left`;
  if (entry.kind !== "speak") return `Asked for ${entry.takesOneKey ? "a key" : "digits"}, ${left}`;
  return entry.event === "digits" ? `Asked again, ${left}` : "Told how to hear the code";
}

/**
 * A report that names no channel gets `voice`, even from a web page, so its client says more.
 * @param {Entry} entry
 * @returns {string}
 */
function sender({ kind, event, call, channel, client, provider }) {
  const name = client ? ` (${provider === "verdict" ? "client" : "key"} ${client})` : "";
  if (channel !== "voice") return `the ${channel} channel${name}`;
  const isFromCall = provider !== "verdict" || (event === "digits" && kind !== "speak");
  if (call && isFromCall) return `call ${shortened(call)}${name}`;
  return `${client ? `client ${client}` : "a client"}${call ? ` for call ${shortened(call)}` : ""}`;
}

/**
 * @param {Entry} entry
 * @returns {{right: string, wrong: string}} what its flow calls right and wrong digits
 */
function input(entry) {
  return inputs[wording(entry)] || inputs.code;
}

/**
 * Why an attempt expired.
 * @param {Entry[]} entries those before the deadline
 * @returns {string}
 */
function expiry(entries) {
  if (entries.filter((entry) => !entry.dial).length < 2) return "no call arrived";
  if (entries.some((entry) => entry.transferred)) return "the agent reported no result in time";
  const digits = entries.filter((entry) => entry.event === "digits").pop();
  if (digits && digits.code === "unchecked") return "the last digits could not be checked";
  if (entries.some((entry) => entry.code === "key_press")) return "the code was read out, but not entered in time";
  const { kind } = entries[0];
  if (kind === "confirm") return "no confirmation arrived in time";
  return kind === "approve" ? "nobody approved in time" : "time ran out without a result";
}

/**
 * What became of a dial, as a clause.
 * @param {Entry} dial
 * @returns {string}
 */
function dialResult({ status, carrier, detail }) {
  const why = detail ? ` (${detail})` : "";
  const who = carrier ? `carrier ${carrier}` : "a carrier";
  if (status === "pending") return "the call is being placed";
  if (status === "placed") return `${who} placed the call`;
  if (status === "unknown") return `it is unknown whether ${who} placed the call${why}`;
  return `${carrier ? `${who} did not take the call` : "no carrier was asked"}${why}`;
}

/**
 * @param {Entry[]} entries
 * @returns {Entry | undefined} the newest dial, unless its call has reported
 */
function silentDial(entries) {
  const dial = entries.filter((entry) => entry.dial).pop();
  return dial && !(dial.call && entries.some((entry) => !entry.dial && entry.call === dial.call)) ? dial : undefined;
}

/**
 * Why a decided attempt has its state.
 * @param {Attempt} attempt
 * @param {Entry[]} entries
 * @returns {string}
 */
function cause({ state, outcome, erased }, entries) {
  if (erased) return "; its details were erased";
  // The timeline lacks whatever happened after the backup, so it explains nothing.
  if (outcome && outcome.cause === "restored") return ": its time ran out in a restored cluster";
  const deciding = entries.find(decides);
  if (outcome && outcome.reason === "not_placed") {
    const refusals = entries.filter((entry) => entry.dial && entry.status === "refused").map(dialResult);
    return [": the call was not placed", ...new Set(refusals)].join("; ");
  }
  if (!deciding || deciding.event === "decided") return "; its details are no longer kept";
  const before = entries.slice(0, entries.indexOf(deciding));
  if (deciding.event === "deadline") {
    const ended = before.filter((entry) => entry.event === "ended" && entry.disposition === "accepted").pop();
    if (state === "abandoned" && !ended && before.some((entry) => entry.checker))
      return ": the digits could not be checked, and no check was left";
    if (state === "abandoned")
      return `: the call ended${ended ? ` at ${clock(ended.at)}` : ""}, and no result followed`;
    if (state !== "unreachable") return `: ${expiry(before)}`;
    const silent = silentDial(before);
    const advice = deciding.reason === "no_callback" ? "; run verdict carrier test to find out why" : "";
    if (silent) return `: ${dialResult(silent)}, and no callback arrived in time${advice}`;
    const { call, status = "" } = ended || deciding;
    const isMachine = before.some(
      (entry) => entry.call === call && ["machine", "fax"].includes(entry.answered_by || ""),
    );
    return `: ${isMachine ? "a machine answered" : unanswered[status] || "nobody answered the call"}`;
  }
  if (deciding.event === "outcome" && deciding.code) {
    return `: ${reporter(deciding)} reported ${deciding.code === "fraud" ? "fraud" : "a wrong code"}`;
  }
  if (deciding.code === "fraud") return ": the person pressed the key that reports fraud";
  if (deciding.code === "locked") return ": the subject was locked";
  if (outcome && outcome.cause === "locked") return ": the person used the subject's last guess";
  if (deciding.code === "wrong") return `: the person used the last try on ${input(deciding).wrong}`;
  if (deciding.code === "right") return `: the person ${success(deciding)}`;
  // Verdict does not know what the person did to bring about a client's report.
  if (deciding.event === "outcome") return `: ${reporter(deciding)} reported this result`;
  return deciding.event === "cancel" ? `: ${reporter(deciding)} withdrew the request` : ` by ${sender(deciding)}`;
}

/**
 * @param {Entry} entry with the right digits
 * @returns {string} what the person did
 */
function success({ kind, takesOneKey }) {
  if (kind === "approve") return takesOneKey ? "pressed the key that approves" : "entered the digits that approve";
  return "entered the right code";
}

/**
 * @param {Entry} entry
 * @returns {string}
 */
function reporter({ channel = "voice" }) {
  if (channel === "agent") return "an agent";
  return channel === "voice" ? "an application" : `the ${channel} channel`;
}

/**
 * @param {Entry[]} entries
 * @returns {string} the sender of the deciding callback, if a callback decided
 */
export function decider(entries) {
  const deciding = entries.find(decides);
  return deciding && deciding.channel ? sender(deciding) : "";
}

/**
 * @param {import("./api.js").Dispute} dispute
 * @returns {string}
 */
export function claim({ event, claimed, client }) {
  const what = event === "digits" ? "sent the right digits" : `claimed ${claimed}`;
  return `${client ? `Client ${client}` : "A sender"} ${what}`;
}

/**
 * The outcome and its reason in one sentence.
 * @param {Attempt} attempt
 * @param {Entry[]} entries
 * @returns {string}
 */
export function sentence(attempt, entries) {
  const turnedAway = new Set(entries.filter(isTurnedAway).map((entry) => entry.call)).size;
  const transfer = entries.filter((entry) => entry.transferred).pop();
  const transferred = transfer && `the caller was transferred to an agent at ${clock(transfer.at)}`;
  if (!attempt.outcome) {
    const last = entries[entries.length - 1];
    const latest = last.dial
      ? dialResult(last)
      : last !== transfer && `the last event was “${title(last)}”, at ${clock(last.at)}`;
    const progress = entries.length > 1 ? [transferred, latest].filter(Boolean).join("; ") : "no call has arrived";
    const others = `; ${count(turnedAway, "call was", "calls were")} turned away, as it is meant for another`;
    return `Open until ${clock(attempt.expires_at || 0)}; ${progress}${turnedAway ? others : ""}.`;
  }
  const other = attempt.outcome.verified_call ? "a second call" : "a call";
  const { disputes = [] } = attempt;
  const right = entries.find(({ code, index }) => code === "right" && disputes.some((each) => each.index === index));
  const judged = entries.find((entry) => decides(entry) && entry.checker && entry.code !== "locked");
  const result = attempt.outcome.reason === "fraud" ? "Rejected as fraud" : capitalized(attempt.state);
  const { cause: name } = attempt.outcome;
  const named = name && name !== "fraud" && name !== attempt.state ? ` (${causeInWords(name)})` : "";
  const clauses = [
    `${result}${named} at ${clock(attempt.outcome.decided_at)}${cause(attempt, entries)}`,
    judged && `checker ${judged.checker} judged the digits`,
    transferred,
    turnedAway && `${turnedAway > 1 ? `${turnedAway} calls were` : `${other} was`} turned away`,
    right && `${input(right).right} arrived ${right.received_in_time ? "in time, but the commit came " : ""}too late`,
    attempt.fraud_reported_at && attempt.outcome.reason !== "fraud" && "fraud was reported afterwards",
    disputes.some(({ event }) => event === "outcome") && "a later report contradicts it",
  ];
  return `${clauses.filter(Boolean).join("; ")}.`;
}
