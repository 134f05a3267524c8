import { plainLine } from "../../model/logs/log-text.ts";
import type { RenderedFile } from "../../model/node/node-program.ts";
import type { Json, PlannedNode } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { isObject } from "../merge.ts";
import type { AskProgram } from "./ask-program.ts";
import { refusalOf } from "./program.ts";

/** What is needed to let one node's program check a patch. */
export interface PatchTrial {
  /** The program's name, for messages. */
  readonly program: string;
  readonly ask: AskProgram;
  /** The arguments that would start a node with the files. */
  readonly args: readonly string[];
  /** Renders a sample of the node's files with this patch. */
  files(patch: Json): readonly RenderedFile[] | Promise<readonly RenderedFile[]>;
}

/** Returns the program's complaint about a patch; null if it has none. */
type Complain = (patch: Json) => Promise<string | null>;

/**
 * Asks the nodes' programs to check the plan's configuration patches, and names the key that each refusal is about.
 * @throws CodedError NR-NODE-PROGRAM if a program doesn't answer
 */
export async function patchValidationErrors(
  nodes: readonly PlannedNode[],
  trialOf: (node: PlannedNode) => PatchTrial,
  hint: string,
): Promise<readonly ValidationError[]> {
  const patched = nodes.filter(({ configPatch }) => configPatch !== undefined);
  const validationErrors: ValidationError[] = [];
  // Check each distinct patch only once. Large networks often give all nodes the same patch, and each check starts a
  // process or a container.
  for (const alike of Map.groupBy(patched, ({ role, configPatch }) => JSON.stringify([role, configPatch])).values()) {
    const [first] = alike;
    const defect = first && (await defectOf(first.configPatch ?? {}, trialOf(first)));
    if (!defect) continue;
    for (const { index, name } of alike) {
      const message = `nodeConfigPatch(${index}, ...) for ${name}: ${defect}`;
      validationErrors.push({ code: "NR-PLAN-VALUE", path: `topology.configPatch.${index}`, message, hint });
    }
  }
  return validationErrors;
}

/** Returns the program's error for a patch, with the key that causes it; null if it accepts the patch. */
export async function defectOf(patch: Json, trial: PatchTrial): Promise<string | null> {
  const complain: Complain = (tried) => complaintOf(tried, trial);
  const complaint = await complain(patch);
  // A complaint that also appears without the patch isn't the patch's fault.
  if (complaint === null || complaint === (await complain({}))) return null;
  const key = (await keyOf(patch, complaint, complain)).join(".");
  const where = key === "" ? "" : `${key}: `;
  // Don't repeat the key if the program's error message already begins with it.
  return `${where}${trial.program} refuses it: ${complaint.startsWith(where) ? complaint.slice(where.length) : complaint}`;
}

async function complaintOf(patch: Json, { ask, args, files }: PatchTrial): Promise<string | null> {
  const refusal = await refusalOf(ask, args, await files(patch));
  // Remove line and column numbers from the error, because they refer to a sample file that the user never sees.
  return refusal && plainLine(refusal).replace(/^Error: | at line \d+ column \d+/g, "");
}

/**
 * Returns the path of the key that causes an error. Not every program names that key, so this tries the patch's keys
 * one at a time, and descends into the one that reproduces the error.
 */
async function keyOf(patch: Json, complaint: string, complain: Complain): Promise<readonly string[]> {
  if (!isObject(patch)) return [];
  const entries = Object.entries(patch);
  for (const [key, value] of entries) {
    const within: Complain = (inner) => complain({ [key]: inner });
    if (entries.length > 1 && (await within(value)) !== complaint) continue;
    // If the program gives the same error for an empty value, stop at this key: either the key itself is wrong, or a
    // required field below it is missing.
    if (!isObject(value) || (await within({})) === complaint) return [key];
    return [key, ...(await keyOf(value, complaint, within))];
  }
  return [];
}

/** A placeholder for the run's metrics receiver, so that a patch may change a part of that setting. */
export const SAMPLE_METRICS_URL = "http://127.0.0.1:1";
