import { CodedError } from "../../../core/errors.ts";
import { COSTLY_PROOF_MS } from "../../../model/evidence/folds/proving.ts";
import { createLogosClient } from "../api/client.ts";
import { keptBy } from "../files/overlaid.ts";
import { FOLLOWER, keeperFor, keysOf, type Site } from "./bench.ts";

/** The number of proofs to time. The fastest counts, because loading the keys and other processes only add delay. */
const PROOFS = 4;
const WITHIN_MS = 20_000;
const RETRY_MS = 100;

/**
 * Returns the time of a wallet's proof in ms; undefined if the node makes none. It uses a node that makes no blocks.
 */
export async function timeOfProof(site: Site): Promise<number | undefined> {
  const { follower, clock, signal } = site;
  const { wallet } = createLogosClient(FOLLOWER, keptBy(keeperFor(site), FOLLOWER, follower.transport));
  const key = keysOf(site, FOLLOWER).fees.public;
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
      // Give up on other errors. The run itself reports a node that doesn't start or refuses the request.
      if (!(thrown instanceof CodedError) || thrown.code !== "NR-NODE-UNREACHABLE") break;
      await clock.sleep(RETRY_MS, signal);
    }
  }
  return times.length > 0 ? Math.min(...times) : undefined;
}
