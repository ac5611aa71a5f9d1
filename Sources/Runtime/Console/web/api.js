// The public API of the node that served this page.

/**
 * @typedef {object} Attempt
 * @property {string} attempt
 * @property {string} flow
 * @property {string} state
 * @property {boolean} terminal
 * @property {false} [details] present once the retention time is over, or after an erasure
 * @property {true} [erased]
 * @property {string} [subject]
 * @property {string} [opened_at]
 * @property {string} [expires_at]
 * @property {number} [tries_left]
 * @property {string} [language]
 * @property {Record<string, string>} [variables]
 * @property {string} [dial_to] the masked number, if Verdict places the calls
 * @property {string} [dial_extension] masked
 * @property {string} [fraud_reported_at] also after a report that came too late to decide it
 * @property {Grounds & {decided_at: string, index: number, verified_call?: string}} [outcome]
 * @property {Dispute[]} [disputes] never empty
 */

/** @typedef {{index: number, at: string, event: string, claimed: string, client?: string}} Dispute */

/**
 * @typedef {object} Grounds how an outcome came about
 * @property {string} [reason]
 * @property {string} [cause] older outcomes have only a reason
 * @property {true} [after_restore] the cluster from before a restore may have decided differently
 */

/**
 * @typedef {object} Entry a line of a timeline
 * @property {string} [kind] that of the flow, copied from the timeline
 * @property {number} index
 * @property {string} at when it was committed
 * @property {string} event
 * @property {string} state_before
 * @property {string} state_after
 * @property {string} [received_at]
 * @property {string} [occurred_at]
 * @property {string} [last_repeat_at]
 * @property {number} [repeats]
 * @property {string} [region]
 * @property {number} [node]
 * @property {string} [client]
 * @property {string} [provider]
 * @property {string} [key]
 * @property {string} [call]
 * @property {string} [channel]
 * @property {number} [sequence]
 * @property {string} [status]
 * @property {string} [outcome]
 * @property {string} [reason]
 * @property {number} [dial]
 * @property {string} [carrier]
 * @property {string} [detail] why a dial was refused or is unknown, or why a check failed
 * @property {string} [prompt] the words of the request
 * @property {boolean} [silence] the call was asked for keys, and none arrived
 * @property {string} [code]
 * @property {string} [checker] the service that was asked about the digits
 * @property {string} [answered_by]
 * @property {boolean} [turned_away]
 * @property {boolean} [transferred] the call was sent to an agent
 * @property {boolean} [received_in_time]
 * @property {string} [disposition]
 * @property {string[]} [differs]
 * @property {{action: string, url?: string, digits?: number, tries_left?: number}} [answer]
 * @property {boolean} [takesOneKey] one fixed key approves its attempt; added by the console
 */

/** @typedef {{sequence: number, attempt: string, flow: string, reason?: string}} FeedItem */
/** @typedef {FeedItem & Grounds & {state: string, index: number, decided_at: string}} Outcome */
/** @typedef {FeedItem & {type: string, at: string}} Alert */
/** @typedef {FeedItem & {state: string, claimed: string, at: string}} DisputeItem */
/** @typedef {{reason: "fraud" | "failures", flow?: string, until?: string}} Lock */

/**
 * @typedef {object} Subject
 * @property {string} subject
 * @property {number} failures
 * @property {Record<string, number>} [failures_by_flow]
 * @property {Lock[]} [locks]
 * @property {{flow: string, until: string}[]} [attempt_limits] the flows whose `max_attempts` refuses it now
 * @property {string} [dial_limit_until] while the number of its newest dial has used up its calls
 */

/**
 * @typedef {object} Member
 * @property {number} node
 * @property {string} region
 * @property {string} http
 * @property {string} role
 * @property {string} condition
 * @property {boolean} reachable
 * @property {?string} disk
 * @property {number} [slow_sync_ms] present while its disk is slow
 * @property {?string} version
 * @property {?number} commit_index
 * @property {?number} applied_index
 * @property {?{records: number, oldest_seconds: number}} intake
 * @property {?{use: string, expires_at: string}[]} certificates
 */

/** @typedef {{from: number, to: number, up: ?boolean, round_trip_ms: ?number}} Link */
/**
 * @typedef {object} Cluster
 * @property {string} cluster
 * @property {number} node the node that answers
 * @property {?number} leader
 * @property {number} term
 * @property {Member[]} nodes
 * @property {Link[]} links
 * @property {{as_of: string, sequence: number, open_attempts: number, last_expires_at?: string}} [restored]
 * @property {Finding[]} findings the worst first
 * @property {string[]} [scopes] of the token that asked
 */

/**
 * @typedef {object} Finding
 * @property {string} code
 * @property {"critical" | "warning" | "note"} severity
 * @property {string} text a lower-case phrase, as is `remedy`
 * @property {string} remedy
 * @property {string} [command]
 * @property {string} [since] when this node first saw it
 * @property {string} [attempt] the one that it names
 */

/**
 * @typedef {object} Webhook
 * @property {string} name
 * @property {string} destination
 * @property {"outcomes" | "alerts" | "disputes"} stream
 * @property {string[]} [states] of the outcomes that it is sent
 * @property {string[]} [flows] present if it is limited to them
 * @property {boolean} registered
 * @property {boolean} paused
 * @property {?string} paused_until
 * @property {number} cursor every item below this sequence has been tried or left out
 * @property {number} lag
 * @property {number} retries
 * @property {number[]} [retry_sequences]
 * @property {number} dead_letters
 * @property {number[]} dead_letter_sequences
 * @property {?string} last_error
 * @property {?string} last_error_at
 */

/**
 * @typedef {object} Carrier
 * @property {string} name
 * @property {string} provider
 * @property {number} calls_per_second
 * @property {number} [waiting_dials] present while dials wait for their turn
 * @property {number} [wait_seconds] their longest wait
 * @property {{at: string, status: string, detail?: string}[]} results newest first
 */

const tokenKey = "verdict-token";
const scopesKey = "verdict-scopes";

export const session = {
  /** @returns {string} */
  token: () => sessionStorage.getItem(tokenKey) || "",
  /** @param {string} token */
  begin: (token) => sessionStorage.setItem(tokenKey, token),
  /** @param {Cluster} cluster as read with the session's token */
  noteScopes: ({ scopes = [] }) => sessionStorage.setItem(scopesKey, scopes.join(" ")),
  /**
   * This only chooses what to offer; the node checks each request.
   * @param {string} scope
   * @returns {boolean}
   */
  has: (scope) => (sessionStorage.getItem(scopesKey) || "").split(" ").includes(scope),
  /** @param {string} [reason] why the user must sign in again */
  end(reason = "") {
    sessionStorage.removeItem(tokenKey);
    sessionStorage.removeItem(scopesKey);
    dispatchEvent(new CustomEvent("signedout", { detail: reason }));
  },
};

/** A refusal by the API; status 0 means that there was no response. */
export class Problem extends Error {
  /**
   * @param {number} status
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/**
 * @param {unknown} error
 * @returns {number}
 */
export function statusOf(error) {
  return error instanceof Problem ? error.status : -1;
}

/**
 * @param {string} path below `/v1/`
 * @param {{signal?: AbortSignal, token?: string, body?: object, key?: string, seconds?: number, isText?: boolean}}
 *   options a body makes it a POST; `key` is its idempotency key; with `isText` the response is not parsed
 * @returns {Promise<any>}
 */
export async function request(path, { signal, token, body, key, seconds = 15, isText = false }) {
  const bearer = token || session.token();
  if (!/^[!-~]+$/.test(bearer)) throw new Problem(401, "A token has only visible ASCII characters, and no spaces.");
  const limit = new AbortController();
  const abort = () => limit.abort();
  const timer = setTimeout(abort, seconds * 1000);
  if (signal) signal.addEventListener("abort", abort);
  let response, text;
  try {
    // Relative, so that a proxy's path prefix is kept.
    response = await fetch(`../v1/${path}`, {
      method: body ? "POST" : "GET",
      headers: {
        Authorization: `Bearer ${bearer}`,
        ...(body && { "Content-Type": "application/json" }),
        ...(key && { "Idempotency-Key": key }),
      },
      body: body && JSON.stringify(body),
      signal: limit.signal,
    });
    text = await response.text();
  } catch (error) {
    throw new Problem(0, "This node does not respond. Check the connection, or open the console of another node.");
  } finally {
    clearTimeout(timer);
    if (signal) signal.removeEventListener("abort", abort);
  }
  if (response.ok) return isText ? text : JSON.parse(text);
  if (response.status === 401 && !token) session.end("The token is no longer accepted. Sign in again.");
  throw new Problem(response.status, describe(response, text, Boolean(body)));
}

/**
 * @param {Response} response
 * @param {string} text
 * @param {boolean} isWrite
 * @returns {string}
 */
function describe(response, text, isWrite) {
  const isProblem = response.headers.get("Content-Type") === "application/problem+json";
  const { type, title, field, detail } = isProblem ? JSON.parse(text) : { type: "", title: "", field: "", detail: "" };
  // The API's own words address a program that retries, and a proxy without a working node has none.
  if (type === "urn:verdict:problem:no-quorum" || (!isProblem && response.status === 503)) {
    const effect = isWrite ? "This change may still take effect later, so check before you repeat it. " : "";
    return `Verdict is unavailable, because this node reaches too few of the others. ${effect}`
      + "Try again in a minute, or at another node, and tell whoever runs Verdict if this lasts.";
  }
  if (!isProblem) return `The server responded with status ${response.status}.`;
  return `${title}: ${field ? `${field} ` : ""}${detail}.`;
}

/**
 * Reads from a node that may have no majority, without waiting long for one.
 * @param {string} path
 * @param {Record<string, string>} query
 * @param {AbortSignal} signal
 * @returns {Promise<any>}
 */
export function read(path, query, signal) {
  return request(`${path}?${new URLSearchParams({ ...query, hold_ms: "3000" })}`, { signal });
}
