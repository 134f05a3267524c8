import { isChanged, worded } from "../command/formats.ts";
import { isSince, version } from "../command/version.ts";

export interface Answer {
  status: number;
  type?: string;
  headers?: Record<string, string>;
  /** The response body: a string, or a stream of lines that continues until the client disconnects. */
  body: string | Feed;
}

/** Starts writing lines, and returns a function that stops the stream. */
type Feed = (write: (value: unknown) => void) => () => void;

const JSON_TYPE = "application/json";
const LINES_TYPE = "application/x-ndjson";
const TEXT_TYPE = "text/plain; charset=utf-8";

export const json = (value: unknown, status = 200): Answer => ({
  status,
  type: JSON_TYPE,
  body: JSON.stringify(value),
});
export const text = (status: number, body: string): Answer => ({ status, type: TEXT_TYPE, body });
/** Some routes of the real node send JSON with a plain-text content type. */
export const mislabelled = (value: unknown, status = 200): Answer => text(status, JSON.stringify(value));
export const empty = (status: number, headers: Record<string, string> = {}): Answer => ({ status, headers, body: "" });
export const stream = (body: Feed): Answer => ({ status: 200, type: LINES_TYPE, body });
export const lines = (values: unknown[]): Answer => ({
  status: 200,
  type: LINES_TYPE,
  body: values.map((value) => `${JSON.stringify(value)}\n`).join(""),
});

/** Thrown to abort a handler and send this response. */
export class Refusal extends Error {
  readonly answer: Answer;

  constructor(answer: Answer) {
    super(String(answer.body));
    this.answer = answer;
  }
}

/** The change `client-errors` fixes the known bug that gives every refusal the status 500. */
export function failure(status: number, message: string): Refusal {
  const code = status === 500 && isChanged("client-errors") ? 400 : status;
  return new Refusal(isSince("0.2.1") ? json({ code, message: worded(message) }, code) : text(code, message));
}

/** In 0.2.0, an unknown block or transaction looks like an unknown route. */
export const notFound = (): Refusal => (isSince("0.2.1") ? failure(404, "Not found") : new Refusal(empty(404)));

export const description = (paths: Record<string, unknown>): Answer =>
  json({
    openapi: "3.0.3",
    info: {
      title: "logos-blockchain-node",
      description: "A stand-in for tests",
      license: { name: "MIT or Apache-2.0" },
      version: version(),
    },
    paths,
    components: {},
    tags: [],
  });
