import { CodedError } from "../../../core/errors.ts";
import { COSTLY_PROOF_MS } from "../../../evidence/folds/proving.ts";
import { createLogosClient } from "../client.ts";
import { nodeKeys } from "../keys.ts";
import { FOLLOWER, PLAN, type Site } from "./bench.ts";

/** The first proof also loads the keys, and whatever else the machine does can only slow one down. */
const PROOFS = 4;
const WITHIN_MS = 20_000;
const RETRY_MS = 100;

/** Returns the time of a wallet's proof in ms, or undefined if the node makes none. This node has too little stake to lead. */
export async function timeOfProof({ follower, program, clock, signal }: Site): Promise<number | undefined> {
  const { wallet } = createLogosClient(FOLLOWER, follower.transport);
  const key = nodeKeys(PLAN.seed, FOLLOWER, program.dialect.keyRule).fees.public;
  const times: number[] = [];
  await follower.start();
  const limited = AbortSignal.any([signal, AbortSignal.timeout(WITHIN_MS)]);
  while (times.length < PROOFS && Math.min(...times) >= COSTLY_PROOF_MS && !follower.exit()) {
    const from = clock.now();
    try {
      await wallet?.prove?.(key, { signal: limited });
      times.push(Math.round(clock.now() - from));
    } catch (thrown) {
      signal.throwIfAborted();
      // The run says what is wrong with a node that doesn't start, or that refuses.
      if (!(thrown instanceof CodedError) || thrown.code !== "NR-NODE-UNREACHABLE") break;
      await clock.sleep(RETRY_MS, signal);
    }
  }
  return times.length > 0 ? Math.min(...times) : undefined;
}
