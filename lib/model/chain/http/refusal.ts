/**
 * The errors of the node's HTTP API, with status and exact text (always `text/plain`). Server and client share this
 * table. The texts for 400, 408, 413, 415, 422 and 429 are those of the real node's server library. For 404 and 405,
 * the real node sends an empty body, but the embedded one names the request.
 */
export const REFUSALS = {
  /** The request isn't valid HTTP. */
  badRequest: { status: 400, text: () => "Bad Request" },
  /** The body is not JSON, or the query string is malformed. */
  badJson: { status: 400, text: (detail: string) => `Failed to parse the request body as JSON: ${detail}` },
  badQuery: { status: 400, text: (detail: string) => `Failed to deserialize query string: ${detail}` },
  badPath: { status: 400, text: (detail: string) => `Invalid URL: ${detail}` },
  /** Another user of the machine sent a request other than GET. The real node has no such refusal. */
  stranger: { status: 403, text: () => "Forbidden: other users than the node's owner may only send GET requests" },
  /** There is no route with this path for the node's role and port. */
  noRoute: { status: 404, text: (path: string) => `Not Found: ${path}` },
  /** The node doesn't track the balance of this key. */
  unknownKey: { status: 404, text: (key: string) => `Unknown public key: ${key}` },
  wrongMethod: { status: 405, text: (method: string) => `Method Not Allowed: ${method}` },
  timeout: { status: 408, text: () => "Request Timeout" },
  tooLarge: { status: 413, text: () => "length limit exceeded" },
  notJson: { status: 415, text: () => "Expected request with `Content-Type: application/json`" },
  /** The JSON has the wrong shape. */
  badBody: {
    status: 422,
    text: (detail: string) => `Failed to deserialize the JSON body into the target type: ${detail}`,
  },
  tooMany: { status: 429, text: (seconds: string) => `Too Many Requests! Wait for ${seconds}s` },
  /** Any failure inside the node. The response body is the reason. */
  failed: { status: 500, text: (reason: string) => reason },
} as const satisfies Record<string, { status: number; text: (detail: string) => string }>;

/** The refusal of a transaction that is already in the mempool or the chain. Clients treat it as accepted. */
export const ALREADY_IN_MEMPOOL = "Item already in mempool";

/** Thrown by the server's handlers and sent as the response. */
export class HttpRefusal extends Error {
  readonly status: number;

  constructor(status: number, text: string) {
    super(text);
    this.name = "HttpRefusal";
    this.status = status;
  }
}

/** Creates the HTTP error for an entry in {@link REFUSALS}. */
export function refuse(row: keyof typeof REFUSALS, detail = ""): HttpRefusal {
  return new HttpRefusal(REFUSALS[row].status, REFUSALS[row].text(detail));
}
