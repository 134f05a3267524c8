import { atTime, duration } from "../../model/evidence/text.ts";
import { faultBeforeFork, faultBehindLag } from "./blame.ts";
import { blobDelays, type Delay, txDelays } from "./delays.ts";
import {
  type BlobHistory,
  faultsDuring,
  type History,
  latencyOf,
  type NodeHistory,
  type TxHistory,
} from "./history.ts";
import { during, faultName, few, scheduledName } from "./words.ts";

/** Maximum number of delays to mention in one sentence. */
const MAX_DELAYS = 2;

function because(delays: readonly Delay[]): string {
  return delays.length === 0
    ? ""
    : `; ${delays
        .slice(0, MAX_DELAYS)
        .map((one) => one.text())
        .join("; ")}`;
}

/** Describes how far a transaction got, and what stopped or delayed it. */
export function txFate(tx: TxHistory, history: History): string {
  const name = scheduledName("transaction", tx) + (tx.invalid === null ? "" : `, invalid on purpose (${tx.invalid}),`);
  if (tx.sentAt === null) return `${name} was never sent: ${tx.missed ?? "the run ended first"}`;
  const latency = latencyOf(tx, history);
  if (latency !== null) return `${name} took ${duration(latency)} to reach a block${because(txDelays(tx, history))}`;
  const [first] = tx.acceptances;
  if (!first) {
    const answers = tx.refusals.map(({ node, reason }) => `${node} (${reason})`);
    return answers.length > 0
      ? `${name} was refused by ${few(answers)}`
      : `${name} got no answer from ${few(tx.askedOf)}`;
  }
  const takers = few(tx.acceptances.map(({ node }) => node));
  return `${name} was accepted by ${takers} ${atTime(first.t)}, but never reached the chain${because(txDelays(tx, history))}`;
}

/** Describes how far a blob got, and what stopped or delayed it. */
export function blobFate(blob: BlobHistory, history: History): string {
  const { sentAt, dispersedAt, read } = blob;
  const name = scheduledName("blob", blob);
  if (sentAt === null) return `${name} was never sent: ${blob.missed ?? "the run ended first"}`;
  if (dispersedAt === null)
    return `${name} was sent to ${few(blob.askedOf)}, but not dispersed: ${blob.failed ?? "there was no answer"}`;
  const latency = latencyOf(blob, history);
  const waits = because(blobDelays(blob, history));
  if (latency === null) return `${name} was dispersed ${atTime(dispersedAt)}, but never reached the chain${waits}`;
  if (!read || read.ok) return `${name} took ${duration(latency)} to reach a block${waits}`;
  const faults = faultsDuring({ from: dispersedAt, to: read.t }, history.faults, read.lacking).filter(
    ({ harm }) => harm.effect === "wiped",
  );
  const after = faults.length === 0 ? "" : ` after ${few(faults.map(faultName))}`;
  const why = read.lacking.length === 0 ? read.why : `${few(read.lacking)} returned no valid share${after}`;
  return `${name} is in the chain, but could not be read back: ${why}`;
}

/** Describes where a node left the chain, or else how far it fell behind. */
export function nodeFate(node: NodeHistory, history: History): string {
  const { name, lag, fork } = node;
  if (fork) {
    const fault = faultBeforeFork(node, history);
    const when = fault ? `, ${fork.t > fault.harm.until ? "after" : "during"} ${faultName(fault)},` : "";
    return `${name} left the chain at height ${fork.height} ${atTime(fork.t)}${when} and never returned`;
  }
  if (history.nodes.length === 1) return `${name} was the only node that the run watched`;
  if (!lag) return `${name} was never seen behind the other nodes`;
  const fault = faultBehindLag(node, history);
  const how =
    lag.to === history.end ? `still hadn't reached height ${lag.height}` : `reached height ${lag.height} only`;
  return `${name} ${how} ${duration(lag.to - lag.from)} after the other nodes had it ${atTime(lag.from)}${during(fault ? [fault] : [])}`;
}
