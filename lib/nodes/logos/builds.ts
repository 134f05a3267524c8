/** Finds the programs of a plan: the only one, or those that the scenario names. */

import { join } from "node:path";
import { CodedError } from "../../core/errors.ts";
import { getOrMake } from "../../core/get-or-make.ts";
import type { ProgramBuild } from "../../model/events/events.ts";
import type { Probes } from "../../model/node/known-fault.ts";
import type { Executable, PrepareRequest } from "../../model/node/node-program.ts";
import type { PlannedProgram } from "../../model/plan.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { checkoutOf } from "../../plan/topology/node-folders.ts";
import { releaseFolder } from "../../plan/topology/programs.ts";
import { checksumOf, type Variables } from "../real/ask-program.ts";
import { type Dialect, isWhole } from "./dialect.ts";
import type { ChainSource } from "./files/definition.ts";
import { findProgram, type LogosProgram, PROGRAM } from "./program.ts";
import { ceremonyOf } from "./unknown/ceremony.ts";
import { findCheckout } from "./unknown/checkout.ts";
import { readFinished } from "./unknown/finished.ts";

export interface Build extends LogosProgram {
  readonly executable: Executable;
  readonly probes?: Probes;
  /** Absent if the plan names no programs. */
  readonly named?: ProgramBuild;
}

/** Where a program comes from. Undefined means that the usual locations are searched. */
export type Place = PlannedProgram["source"];

/**
 * Finds each program, one after another, because a cluster can query only one image at a time.
 * @param usual the place of the programs that have no source of their own
 */
export async function findBuilds(
  request: PrepareRequest,
  env: Variables,
  usual: Place,
  probesOf?: (path: string | undefined) => Promise<Probes>,
): Promise<Build[]> {
  const { plan, runId, runInImage: run } = request;
  const wanted: readonly Partial<PlannedProgram>[] = plan.programs ?? [{}];
  const { nodeVersion } = readEnvironment(env).values;
  const sourceFor = chainSources(request, env);
  const builds: Build[] = [];
  const find = async ({ name, source: place = usual }: Partial<PlannedProgram>, dialect?: Dialect): Promise<Build> => {
    const image = place?.type === "image" ? { name: place.name, runId, run } : undefined;
    try {
      const settings = { path: pathOf(place, env), image, version: nodeVersion, keepsKnown: name !== undefined };
      const source = await sourceFor(place);
      const program = await findProgram({ ...settings, source, ...(dialect && { dialect }) }, env);
      const executable = { path: program.path, ...(image && { image: image.name }) };
      const treatedAs = program.treatedAs ?? program.leadsTo;
      const probes = probesOf && { probes: await probesOf(image ? undefined : program.path) };
      const named = name && {
        name,
        version: program.fullVersion,
        ...(program.treatedAs !== undefined && { isUntried: true }),
        ...(treatedAs !== undefined && { treatedAs }),
        ...(source?.digest && { genesisDigest: source.digest }),
        ...(await checksumOf(program.path, image, env)),
        ...probes,
      };
      return { ...program, executable, ...probes, ...(named && { named }) };
    } catch (thrown) {
      throw name === undefined ? thrown : inProgram(name, thrown, builds);
    }
  };
  for (const program of wanted) builds.push(await find(program));
  // A build that runs beside an older generation continues that generation's chain, if it can.
  const origins = builds.flatMap(({ dialect }) => (isWhole(dialect) ? [dialect.genesis] : []));
  for (const [index, alone] of builds.entries()) {
    const continues = isWhole(alone.dialect) && alone.dialect.continues;
    if (!continues || !origins.includes(continues.older)) continue;
    // Only the first search has learnt which release the build counts as.
    const continuing = await find(wanted[index] ?? {}, continues.as);
    builds[index] = { ...alone, ...continuing, ...(alone.named && { named: alone.named }) };
  }
  return builds;
}

export function pathOf(place: Place, env: Variables): string | undefined {
  if (place?.type === "checkout") return findCheckout(place.name, env).program;
  if (place?.type === "release") return join(env["HOME"] ?? "/", releaseFolder(place.name), PROGRAM);
  return place?.type === "file" ? place.name : undefined;
}

/**
 * Returns a function that tells where the genesis and deployment file for a program come from. If any program comes
 * from a checkout, programs without one get the files of the first checkout. All nodes must agree on many values, and
 * the files that nomos-run writes itself wouldn't have the checkout's values.
 */
function chainSources({ plan }: PrepareRequest, env: Variables): (place: Place) => Promise<ChainSource | undefined> {
  const shared = checkoutOf(plan);
  const ceremonies = new Map<string, Promise<ChainSource>>();
  return async (place) => {
    if (plan.nodeFiles !== undefined) return await readFinished(plan.nodeFiles, plan.topology.nodes.length);
    const folder = place?.type === "checkout" ? place.name : shared;
    if (folder === undefined) return undefined;
    return await getOrMake(ceremonies, folder, () => ceremonyOf(findCheckout(folder, env), plan.nodeTemplate));
  };
}

function inProgram(name: string, thrown: unknown, [first]: readonly Build[]): unknown {
  if (!(thrown instanceof CodedError)) return thrown;
  const beside = first && thrown.code === "NR-NODE-VERSION" ? ` beside ${labelOf(first)}` : "";
  const message = `the program ${name} can't run${beside}: ${thrown.message}`;
  return new CodedError(thrown.code, message, { cause: thrown, ...(thrown.hint && { hint: thrown.hint }) });
}

/** Names a program and its version in messages. */
export function labelOf({ named, fullVersion }: Build): string {
  return named ? `${named.name} (${fullVersion})` : `${PROGRAM} ${fullVersion}`;
}
