/** The embedded node as a named program: another nomos-run executable, another configuration, or both. */

import { resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import * as v from "valibot";
import { CodedError } from "../../core/errors.ts";
import { findTool } from "../../host/programs/find-tool.ts";
import { programDigest, programIdentity } from "../../host/programs/running-program.ts";
import { BUILD } from "../../host/runtime/build-stamp.ts";
import { insideExecutable, selfCommand } from "../../host/runtime/self.ts";
import type { PreparedProgram } from "../../model/node/node-program.ts";
import type { Json, Plan, PlannedProgram } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { isObject, merge } from "../merge.ts";
import { askProgram } from "../real/ask-program.ts";
import { buildOf } from "../real/program.ts";
import { NodeConfigSchema } from "./io/config.ts";
import { checkPatch } from "./render.ts";

/** @throws CodedError NR-NODE-MISSING, NR-NODE-PROGRAM */
export async function findEmbedded({ name, source }: PlannedProgram): Promise<PreparedProgram> {
  if (!source) {
    // Take a checksum only of the single executable. If nomos-run runs from a checkout or an npm package, there is no
    // single file to hash.
    const checksum = insideExecutable() && { sha256: await programDigest(selfCommand([]).command) };
    return { build: { name, version: BUILD, ...checksum }, executable: "self" };
  }
  const givePath = `Name a nomos-run executable with --node-bin ${name}=FILE.`;
  const path = findTool(resolve(source.name), {});
  if (path === null) {
    const message = `the program ${name} is missing: ${source.name} is not an executable file`;
    throw new CodedError("NR-NODE-MISSING", message, { hint: givePath });
  }
  const { version: line } = await buildOf(path, askProgram(path, undefined, {}), { name: "nomos-run", givePath });
  // Keep only the version and the build. The rest of the line names the platform and the runtime.
  const version = /^\S+( \(.*?\))?/.exec(line)?.[0] ?? line;
  return { build: { name, version, ...(await programIdentity(path)) }, executable: { path } };
}

/** Nodes that differ in one of these fields refuse each other's blocks. */
const CHAIN_FIELDS = ["genesis", "genesisId", "chainStartMs", "consensus.slotMs", "consensus.f"];

/** Finds invalid patches, and patches that give programs different chains. */
export function programValidationErrors({ programs = [], consensus }: Plan): ValidationError[] {
  const [first] = programs;
  if (!first) return [];
  const valueIn = ({ configPatch }: PlannedProgram, field: string) =>
    field
      .split(".")
      .reduce((part, key) => (isObject(part) ? (part[key] ?? null) : null), merge({ consensus }, configPatch));
  return programs.flatMap((program): ValidationError[] => {
    const { name, source, configPatch = {} } = program;
    const path = `programs.${name}.patch`;
    // Another executable may have fields that this one doesn't know.
    const defect = source ? null : (checkPatch(configPatch) ?? wrongValue(configPatch));
    if (defect) {
      const message = `the patch of the program ${name}: ${defect.field}: ${defect.message}`;
      return [{ code: "NR-PLAN-VALUE", path, message, hint: defect.hint }];
    }
    const field = CHAIN_FIELDS.find((one) => !isDeepStrictEqual(valueIn(first, one), valueIn(program, one)));
    if (field === undefined) return [];
    const message = `the programs ${first.name} and ${name} can't share a chain, because they differ in ${field}`;
    return [{ code: "NR-PLAN-PROGRAM", path, message, hint: `Remove ${field} from the patches.` }];
  });
}

/**
 * Returns the first invalid value in a configuration patch. Missing fields aren't errors, because a patch leaves most
 * fields out.
 */
function wrongValue(patch: Json): ReturnType<typeof checkPatch> {
  const issue = v.safeParse(NodeConfigSchema, patch).issues?.find(({ input }) => input !== undefined);
  if (!issue) return null;
  return {
    field: v.getDotPath(issue) ?? "",
    message: issue.message,
    hint: "See docs/background/embedded-node.md for all fields.",
  };
}
