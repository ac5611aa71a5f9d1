// An Auth0 Action for the trigger custom-phone-provider: a call reads Auth0's code out, and Auth0 checks it.
//
// NOT RUN AT AUTH0. It follows Auth0's documentation, and is tested with a stand-in.
// See docs/connect/identity-providers.md.

// @ts-ignore: Node's type declarations are an npm package.
const { createHmac } = require("node:crypto");

// Auth0 ends an Action after 20 seconds. This leaves time for an election, and to pass over a node that hangs.
const WITHIN_MS = 8000;
const PER_TRY_MS = 2000;

/**
 * @typedef {object} PhoneEvent
 * @property {{delivery_method: string, message_type: string, recipient: string, code?: string, locale?: string}}
 *   notification
 * @property {{user_id?: string}} [user]
 * @property {Record<string, string>} secrets
 */

/** @typedef {{drop(reason: string): void, retry(reason: string): void}} Report Auth0 logs each reason. */

/**
 * @param {PhoneEvent} event
 * @param {{notification: Report}} api
 * @returns {Promise<void>}
 */
exports.onExecuteCustomPhoneProvider = async ({ notification, user = {}, secrets }, { notification: report }) => {
  for (const name of ["VERDICT_NODES", "VERDICT_OPEN_TOKEN", "ATTEMPT_ID_KEY"]) {
    if (!(secrets[name] || "").trim()) return report.drop(`No call: set the Action's secret ${name}.`);
  }
  const nodes = secrets.VERDICT_NODES.trim().split(/\s+/);
  if (!nodes.every((node) => /^https?:\/\/[^/,@]+$/.test(node))) {
    return report.drop("No call: VERDICT_NODES must be origins without a final slash, separated by spaces.");
  }
  const { delivery_method, message_type, code, locale } = notification;
  // Auth0 may write the number with spaces.
  const recipient = (notification.recipient || "").replace(/\s/g, "");
  if (delivery_method !== "voice") return report.drop("No call: Verdict delivers only voice messages.");
  if (!code) return report.drop(`No call: this ${message_type} message has no code to read out.`);

  // The event has no ID, so its content identifies a retry. An unkeyed hash would let anyone test guesses of the code.
  const hash = createHmac("sha256", secrets.ATTEMPT_ID_KEY).update(JSON.stringify([user.user_id, recipient, code]));
  const body = {
    flow: "otp",
    subject: user.user_id,
    language: (locale || "en-US").replace(/_/g, "-"),
    challenge: { digits: code },
    dial: { to: recipient },
    expires_in: 300,
  };
  await openAttempt(nodes, secrets.VERDICT_OPEN_TOKEN.trim(), `auth0-${hash.digest("hex").slice(0, 32)}`, body, report);
};

/**
 * Tries the nodes in turn. An open is idempotent, so a repeat never rings twice.
 * @param {string[]} nodes
 * @param {string} token
 * @param {string} attempt
 * @param {object} body
 * @param {Report} report
 * @returns {Promise<void>}
 */
async function openAttempt(nodes, token, attempt, body, report) {
  const deadline = Date.now() + WITHIN_MS;
  /** @type {Record<string, string | number>} */
  const failures = {};
  for (let turn = 0; Date.now() < deadline; turn++) {
    const node = nodes[turn % nodes.length];
    try {
      const response = await fetch(`${node}/v1/attempts/${attempt}`, {
        method: "PUT",
        headers: { Authorization: `Bearer ${token}`, "Content-Type": "application/json" },
        body: JSON.stringify(body),
        // @ts-ignore: TypeScript 4.8 does not know this method.
        signal: AbortSignal.timeout(PER_TRY_MS),
      });
      // A proxy's page need not be JSON, and says nothing about the other nodes.
      const answer = await response.json().catch(() => ({}));
      if (response.ok && answer.attempt === attempt) return console.log(`Verdict has opened ${attempt}.`);
      if (answer.type && response.status < 500 && response.status !== 408) {
        // The problem's detail stays out of the log, in case it quotes the request.
        const problem = answer.type.split(/[:/]/).pop() + (answer.field ? ` in ${answer.field}` : "");
        return report.drop(`Verdict refused ${attempt}: ${problem}.`);
      }
      failures[node] = response.status;
    } catch (error) {
      // The error's message can quote the token.
      const { name, cause } = /** @type {{name: string, cause?: {code?: string}}} */ (error);
      failures[node] = (cause && cause.code) || name;
    }
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
  report.retry(`Verdict is unavailable for ${attempt}: ${JSON.stringify(failures)}`);
}
