/** Calls the control API of a network that `up` started. */

import { once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { type IncomingMessage, request } from "node:http";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import * as v from "valibot";
import { ERROR_CODES, type ErrorCode } from "../core/error-codes.ts";
import { CodedError, errorText, systemCode } from "../core/errors.ts";
import { type AnswerOf, type CallName, CONTROL_CALLS, ControlErrorSchema } from "../model/control-calls.ts";
import { attempt } from "./files/attempt.ts";

/** The file with the URL of a run's control API. Only its owner can read it, and it exists only while the URL works. */
export function controlFile(folder: string): string {
  return join(folder, "control.url");
}

export function forgetControl(folder: string): void {
  rmSync(controlFile(folder), { force: true });
}

/** Returns the URL of a run's control API; null if the run has no such API, or belongs to another user. */
export function controlUrlOf(folder: string): string | null {
  return attempt(() => readFileSync(controlFile(folder), "utf8").trim(), ["ENOENT", "EACCES"]) ?? null;
}

export interface CallRequest {
  /** The node or service in the call's path. */
  readonly name?: string | undefined;
  readonly body?: object | undefined;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Makes a call. It has no time limit here, because the server gives each call its deadline.
 * @throws CodedError the server's error, or NR-CONTROL-ENDED if there is no answer
 */
export async function callControl<Name extends CallName>(
  url: string,
  call: Name,
  { name = "", body, signal }: CallRequest = {},
): Promise<AnswerOf<Name>> {
  const { method, path, answer } = CONTROL_CALLS[call];
  let sent: unknown;
  try {
    // Bypass the default agent, so that a proxy from the environment never sees the secret URL.
    const asking = request(url + path.replace("{name}", encodeURIComponent(name)), { method, agent: false, signal });
    asking.end(body && JSON.stringify(body));
    const [response] = (await once(asking, "response")) as [IncomingMessage];
    asking.on("error", () => undefined); // Reading the response reports this error.
    sent = JSON.parse(await text(response));
  } catch (thrown) {
    signal?.throwIfAborted();
    throw noAnswer(systemCode(thrown) ?? errorText(thrown));
  }
  if (v.is(ControlErrorSchema, sent)) {
    const { code, message, hint } = sent.error;
    const known = Object.hasOwn(ERROR_CODES, code) ? (code as ErrorCode) : "NR-CONTROL-FAILED";
    throw new CodedError(known, message, hint === undefined ? {} : { hint });
  }
  if (!v.is(answer, sent)) throw noAnswer("another program answers there");
  return sent as AnswerOf<Name>;
}

function noAnswer(why: string): CodedError {
  return new CodedError("NR-CONTROL-ENDED", `the network's control API doesn't answer: ${why}`, {
    hint: "nomos-run ps lists the networks that are up.",
  });
}
