/** Remembers which known bugs each build has. A run only reads this cache, so that no trial of a search probes. */

import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import * as v from "valibot";
import { digestOf } from "../../core/canonical-json.ts";
import { writeFileAtomically } from "../../host/files/atomic-files.ts";
import { makeFolder } from "../../host/files/paths.ts";
import { programIdentity } from "../../host/programs/running-program.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import { type Probes, ProbesSchema } from "../../model/node/known-fault.ts";
import type { CliContext } from "../context.ts";
import { cacheFolder } from "../setup/cache-folder.ts";

/** The known bugs that have a probe, in the order of probing. Those that need blocks come last, as blocks cost proofs. */
export const PROBED_BUGS = [
  "refusals-are-500",
  "no-rewards-is-500",
  "malformed-claim-accepted",
  "too-large-is-500",
  "dial-nobody",
  "block-range-overflow",
  "zero-transfer",
  "panic-at-every-stop",
  "request-during-stop",
  "transaction-lookup",
  "late-transaction-pending",
  "final-block-served-twice",
] as const;
export type ProbedBug = (typeof PROBED_BUGS)[number];

export const UNDECIDED: Probes = Object.fromEntries(PROBED_BUGS.map((id) => [id, "undecided"]));

/** Returns the file for a program's results. A script has none, because its checksum doesn't cover what it starts. */
export async function probesFile(path: string, env: CliContext["env"]): Promise<string | null> {
  const cache = cacheFolder(env);
  const identity = cache === null ? null : await programIdentity(path).catch(() => null);
  if (cache === null || !identity || identity.scriptPath !== undefined) return null;
  return join(cache, "builds", `${digestOf([BUILD, identity.sha256])}.json`);
}

/** Returns the results for a program. Without a path, or with a damaged file, all are undecided. */
export async function cachedProbes(path: string | undefined, env: CliContext["env"]): Promise<Probes> {
  const file = path === undefined ? null : await probesFile(path, env);
  try {
    return { ...UNDECIDED, ...(file && v.parse(ProbesSchema, JSON.parse(readFileSync(file, "utf8")))) };
  } catch {
    return UNDECIDED;
  }
}

/** Adds the decided results to the cache. If that fails, the next command probes again. */
export async function cacheProbes(path: string, found: Probes, env: CliContext["env"]): Promise<void> {
  const file = await probesFile(path, env);
  const all = [...Object.entries(await cachedProbes(path, env)), ...Object.entries(found)];
  const decided = all.filter(([, result]) => result !== "undecided");
  if (!file || decided.length === 0) return;
  await makeFolder(dirname(file))
    .then(() => writeFileAtomically(file, `${JSON.stringify(Object.fromEntries(decided))}\n`))
    .catch(() => undefined);
}
