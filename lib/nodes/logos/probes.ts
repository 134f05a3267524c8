/** Asks a running node which forms it reads and which routes it has. No probe can change the node's state. */

import { ZERO_ID } from "../../chain/types.ts";
import { channelSigner } from "../../chain/wallet.ts";
import type { NodeResponse, Transport } from "../../model/node-client.ts";
import type { Act } from "../../model/operations.ts";
import type { Caller } from "../client/caller.ts";
import { type ActForms, encodeAct, USUAL_FORMS } from "./act-encoding.ts";
import { LOGOS_ROUTES } from "./routes.ts";

const timeoutMs = 15_000;

type Probe<T> = (caller: Caller, signal: AbortSignal | undefined) => Promise<T>;

/** Keeps a probe's answer for each connection. A node gets a new one when it starts, perhaps as another build. */
function once<T extends object>(probe: Probe<T>): Probe<T> {
  const answers = new WeakMap<Transport, T>();
  return async (caller, signal) => {
    const answer = answers.get(caller.transport) ?? (await probe(caller, signal));
    answers.set(caller.transport, answer);
    return answer;
  };
}

/** Goes past the caller, which would take the expected refusal for an unknown form. */
export async function postProbe(
  caller: Caller,
  path: string,
  sent: object,
  signal: AbortSignal | undefined,
): Promise<NodeResponse> {
  const request = { server: "api", method: "POST", path, isProbe: true } as const;
  const answer = await caller.transport.request({ ...request, body: JSON.stringify(sent), timeoutMs, signal });
  // The answer of a busy server says nothing about the build.
  if (answer.status === 408 || answer.status === 429) throw caller.refusal(request, answer);
  return answer;
}

/** Tells whether a node's chain is free of fees, as that of 0.2.0 is. Such a node funds no transaction either. */
export const probeFees = once(async (caller, signal) => {
  const lacks = async (path: string) => {
    const { status, text } = await postProbe(caller, path, {}, signal);
    return status === 404 && text === "";
  };
  // All three routes are later than 0.2.0. A build with any of them has at most moved the others.
  return {
    isFree:
      (await lacks(LOGOS_ROUTES.prices.path)) && (await lacks(LOGOS_ROUTES.fund.path)) && (await lacks("/version")),
  };
});

const forkless = new WeakSet<Transport>();

/** Returns what a transaction must have before its operations. Only the node knows the digest, and each era changes it. */
export async function forkOf(caller: Caller, signal: AbortSignal | undefined): Promise<{ fork_digest?: string }> {
  if (forkless.has(caller.transport)) return {};
  const answer = await caller.find(LOGOS_ROUTES.fork, {}, { timeoutMs, ...(signal && { signal }) });
  if (answer === null) forkless.add(caller.transport);
  return answer?.fork_digest ? { fork_digest: answer.fork_digest } : {};
}

/**
 * Submits operations without proofs. A node that can read one refuses it in the same words as a transfer without a
 * proof. Nodes ignore unknown fields, so the form with fewer fields is tried first.
 */
export const probeForms = once(async (caller, signal): Promise<ActForms> => {
  const fork = await forkOf(caller, signal);
  const answerTo = async (opcode: number, payload: object) => {
    const sent = { mantle_tx: { ...fork, ops: [{ opcode, payload }] }, ops_proofs: [] };
    // A refusal can name the column at which the request ends.
    return (await postProbe(caller, LOGOS_ROUTES.submit.path, sent, signal)).text.replace(/\d+/g, "");
  };
  const note = { id: ZERO_ID, value: 1, pk: ZERO_ID };
  const ofReadable = await answerTo(0, { inputs: [note.id], outputs: [] });
  const reads = async (act: Act, forms: ActForms) => {
    const { opcode, payload } = encodeAct(act, forms);
    return (await answerTo(opcode, payload())) === ofReadable;
  };
  const needs = async (form: keyof ActForms, act: Act) =>
    !(await reads(act, USUAL_FORMS)) && (await reads(act, { ...USUAL_FORMS, [form]: true }));
  const signed = { channel: ZERO_ID, signatures: [] };
  return {
    chainsConfigurations: await needs("chainsConfigurations", {
      type: "configure",
      keys: [channelSigner().key],
      threshold: 1,
      ...signed,
    }),
    hasChannelBalances: await needs("hasChannelBalances", { type: "withdraw", inputs: [note], ...signed }),
    retiresWithNote: (await answerTo(33, { declaration_id: ZERO_ID, nonce: 1 })) !== ofReadable,
  };
});
