import { firstEra, hasForks } from "../command/version.ts";
import { hash, text, ZERO } from "../crypto/bytes.ts";

/** The digest of this node's chain. The real one covers the genesis and the binary form of all parameters. */
export const fork = { digest: ZERO };

export function enterFork(deployment: { isLegacy: boolean }): void {
  firstEra.isLegacy = deployment.isLegacy;
  fork.digest = hash(text(JSON.stringify(deployment)));
}

/** Returns the `fork_digest` field for a transaction's JSON, or no field if the release has no fork digests. */
export const forkField = () => (hasForks() ? { fork_digest: fork.digest } : {});
