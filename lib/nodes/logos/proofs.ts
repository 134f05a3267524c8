/** Gives all builds of a run the same kind of proofs. For dev proofs, test copies run in place of the executables. */

import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { NotCopyable } from "../../host/dev-proofs/embedded-keys.ts";
import { cachedTestCopy, runsTestCopy } from "../../host/dev-proofs/test-copy.ts";
import { programDigest } from "../../host/programs/running-program.ts";
import type { Probes } from "../../model/node/known-fault.ts";
import type { ProgramSource } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { Build } from "./builds.ts";
import type { LogosProgram } from "./program.ts";

/** The tools that make test copies, and that remember a build's known bugs. */
export interface CopyTools {
  readonly cacheFolder: string | null;
  /** Starts nodes from a build's new test copy. Returns how they fail where the build doesn't, or null if they work. */
  flawOf(original: LogosProgram, copy: string): Promise<string | null>;
  /** @param path undefined for an image */
  probesOf(path: string | undefined): Promise<Probes>;
}

interface Objections {
  readonly validationErrors?: readonly ValidationError[];
  readonly warnings?: readonly ValidationError[];
}

export interface ChosenBuilds extends Objections {
  readonly builds: readonly Build[];
  readonly proofs?: "dev";
  /** True if the user has named a test copy, so that no run can have real proofs. */
  readonly isGiven?: boolean;
}

const UNUSABLE = "dev proofs can't be used, because";
const COST = "With real proofs, the nodes need about ten times as much CPU time.";
const OWN_COPY = "nomos-run task test-copy writes a copy to a place of your choice, such as for a script or an image.";

/** Returns the builds as they will run. If one of them has no test copy, all keep their real proofs. */
export async function chooseProofs(
  builds: readonly Build[],
  asked: Plan["proofs"],
  tools?: CopyTools,
): Promise<ChosenBuilds> {
  const copies: Build[] = [];
  for (const build of builds) if (!build.executable.image && (await runsTestCopy(build.path))) copies.push(build);
  const [given] = copies;
  if (given && asked === "real") {
    const hint = "Name the unchanged executable.";
    return { builds, validationErrors: [problem(`${given.path} is a test copy, which has no real proofs`, hint)] };
  }
  if (!given && (asked ?? "real") === "real") return { builds };

  const chosen: Build[] = [];
  for (const build of builds) {
    const copy = copies.includes(build) ? build : await copyOf(build, tools);
    if (typeof copy !== "string") {
      chosen.push(copy);
      continue;
    }
    if (!given) return { builds, ...withoutDevProofs(asked, copy) };
    const hint = `${given.path} is a test copy, and a network has one kind of proofs. Name the unchanged executable.`;
    return { builds, validationErrors: [problem(`${UNUSABLE} ${copy}`, hint)] };
  }
  return { builds: chosen, proofs: "dev", isGiven: given !== undefined };
}

/** Returns the error for a plan that demands dev proofs, or else the warning. */
export function withoutDevProofs(asked: Plan["proofs"], reason: string): Objections {
  const message = `${UNUSABLE} ${reason}`;
  return asked === "dev"
    ? { validationErrors: [problem(message, `Use --proofs real. ${OWN_COPY}`)] }
    : { warnings: [problem(message, COST)] };
}

/**
 * Refuses a plan that demands dev proofs from an image. This is checked during planning, because a run inspects an
 * image only after its backend has started.
 */
export function imageValidationErrors(plan: Plan, sourceOf: () => ProgramSource): readonly ValidationError[] {
  const source = plan.proofs === "dev" ? sourceOf() : undefined;
  return (source?.type === "image" && withoutDevProofs("dev", `${source.name} is an image`).validationErrors) || [];
}

function problem(message: string, hint: string): ValidationError {
  return { code: "NR-NODE-PROOFS", path: "proofs", message, hint };
}

/** Returns a build that runs its test copy, or the reason why there is none. */
async function copyOf(build: Build, tools: CopyTools | undefined): Promise<Build | string> {
  const { executable, named } = build;
  if (executable.image) return `${executable.image} is an image`;
  try {
    const path = await cachedTestCopy(build.path, tools?.cacheFolder ?? null, async (copy) => {
      const flaw = await tools?.flawOf(build, copy);
      if (flaw) throw new NotCopyable(`has a test copy that doesn't work: ${flaw}`);
    });
    const copied = named && { named: { ...named, copySha256: await programDigest(path) } };
    return { ...build, path, executable: { path }, ...copied };
  } catch (thrown) {
    if (thrown instanceof NotCopyable) return `${build.path} ${thrown.message}`;
    const isOfDisk = thrown instanceof CodedError ? thrown.code.startsWith("NR-HOST-") : systemCode(thrown);
    if (!isOfDisk) throw thrown;
    return `${build.path} can't be copied: ${errorText(thrown)}`;
  }
}
