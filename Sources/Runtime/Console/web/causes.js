// The causes of outcomes in words.

/** @type {Map<string, string>} where the name alone says too little */
const words = new Map([
  ["locked", "subject locked"],
  ["no_input", "no key arrived"],
  ["busy", "line busy"],
  ["machine", "machine answered"],
  ["not_placed", "call not placed"],
  ["no_callback", "call never reported"],
  ["outage", "Verdict was unavailable"],
  ["restored", "result may be lost"],
  ["agent", "sent to an agent"],
  ["reported", "reported by a client"],
]);

/**
 * @param {string} cause
 * @returns {string}
 */
export function causeInWords(cause) {
  return words.get(cause) || cause.replace(/_/g, " ");
}
