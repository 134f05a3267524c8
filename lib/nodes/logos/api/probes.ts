/** Asks a running node which request formats and routes it supports. No probe changes the node's state. */

import { ZERO_ID } from "../../../model/chain/types.ts";
import { channelSigner } from "../../../model/chain/wallet.ts";
import type { NodeResponse, Transport } from "../../../model/node/node-client.ts";
import type { Act } from "../../../model/operations.ts";
import type { Caller } from "../../client/caller.ts";
import { type ActForms, encodeAct, USUAL_FORMS } from "../transactions/act-encoding.ts";
import { LOGOS_ROUTES } from "./routes.ts";

const timeoutMs = 15_000;

type Probe<T> = (caller: Caller, signal: AbortSignal | undefined) => Promise<T>;

/**
 * Caches a probe's answer per connection. A restarted node gets a new connection, because its build may have changed.
 */
function once<T extends object>(probe: Probe<T>): Probe<T> {
  const answers = new WeakMap<Transport, T>();
  return async (caller, signal) => {
    const answer = answers.get(caller.transport) ?? (await probe(caller, signal));
    answers.set(caller.transport, answer);
    return answer;
  };
}

/** Sends a probe directly, because `Caller` would report the expected refusal as an unknown format. */
export async function postProbe(
  caller: Caller,
  path: string,
  sent: object,
  signal: AbortSignal | undefined,
): Promise<NodeResponse> {
  const request = { server: "api", method: "POST", path, isProbe: true } as const;
  const answer = await caller.transport.request({ ...request, body: JSON.stringify(sent), timeoutMs, signal });
  // A timeout or a rate limit says nothing about which formats the build supports.
  if (answer.status === 408 || answer.status === 429) throw caller.refusal(request, answer);
  return answer;
}

/** Tells whether a node's chain has no fees, as in release 0.2.0. Such a node doesn't fund transactions either. */
export const probeFees = once(async (caller, signal) => {
  const lacks = async (path: string) => {
    const { status, text } = await postProbe(caller, path, {}, signal);
    return status === 404 && text === "";
  };
  // Treat the chain as free of fees only if the build lacks all three routes that were added after release 0.2.0. A
  // build with any of them has fees, even if it has renamed the others.
  return {
    isFree:
      (await lacks(LOGOS_ROUTES.prices.path)) && (await lacks(LOGOS_ROUTES.fund.path)) && (await lacks("/version")),
  };
});

const forkless = new WeakSet<Transport>();

/**
 * Returns the fork digest that a transaction must carry, if any. Only the node knows it, and it changes with each era.
 */
export async function forkOf(caller: Caller, signal: AbortSignal | undefined): Promise<{ fork_digest?: string }> {
  if (forkless.has(caller.transport)) return {};
  const answer = await caller.find(LOGOS_ROUTES.fork, {}, { timeoutMs, ...(signal && { signal }) });
  if (answer === null) forkless.add(caller.transport);
  return answer?.fork_digest ? { fork_digest: answer.fork_digest } : {};
}

/**
 * Detects which request formats a build accepts, by submitting operations without proofs. If the node can parse an
 * operation, it gives the same refusal as for a transfer without a proof. Nodes ignore unknown fields, so the format
 * with fewer fields is tried first.
 */
export const probeForms = once(async (caller, signal): Promise<ActForms> => {
  const fork = await forkOf(caller, signal);
  const answerTo = async (opcode: number, payload: object, ops_proofs: object[] = []) => {
    const sent = { mantle_tx: { ...fork, ops: [{ opcode, payload }] }, ops_proofs };
    // Remove digits, because a refusal can include the column at which the request ends.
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
  // A transfer with this proof is refused in any case, but with another message if the proof can't be read.
  const withMap = await answerTo(0, { inputs: [note.id], outputs: [] }, [{ ChannelMultiSigProof: { signatures: {} } }]);
  return {
    mapsSignatures: !withMap.includes("invalid type: map"),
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
