import { CodedError } from "../../core/errors.ts";

/** Returns true if a node refuses the host name by which it was asked. Nodes take any IP address, and `localhost`. */
export function refusesHost({ status, text }: { readonly status: number; readonly text: string }): boolean {
  return status === 403 && text.includes("Host not allowed");
}

/** A node has answered with a status other than 2xx. */
export class StatusError extends CodedError {
  /** The route is a method and a path with placeholders. The text is the start of the body, in quotes. */
  readonly answer: { readonly route: string; readonly status: number; readonly text: string };

  constructor(node: string, answer: StatusError["answer"]) {
    super("NR-NODE-STATUS", `${node} answered ${answer.route} with ${answer.status}: ${answer.text}`, {
      hint: "See the node's log in the run folder for details.",
    });
    this.answer = answer;
  }
}

/** Thrown when the run stops reading an answer because it exceeds the size limit. */
export class LongAnswerError extends CodedError {
  readonly status: number;

  constructor(status: number, mostBytes: number) {
    super("NR-NODE-ANSWER", `the response exceeds the limit of ${mostBytes} bytes`, {
      hint: "The server at this address is probably not a node.",
    });
    this.status = status;
  }
}

/** Returns the node's answer if the error is a server error (status 500 or more); null for all other errors. */
export function serverErrorOf(thrown: unknown): StatusError["answer"] | null {
  return thrown instanceof StatusError && thrown.answer.status >= 500 ? thrown.answer : null;
}
