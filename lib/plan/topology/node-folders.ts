import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Plan } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import type { Inputs } from "../inputs.ts";

const FLAGS = [
  ["nodeSource", "--node-source"],
  ["nodeFiles", "--node-files"],
] as const;

/** Returns the plan's first source checkout of the node, whether `--node-source` or a named program gives it. */
export function checkoutOf({ nodeSource, programs }: Pick<Plan, "nodeSource" | "programs">): string | undefined {
  return nodeSource ?? programs?.find(({ source }) => source?.type === "checkout")?.source?.name;
}

/**
 * Returns the plan's fields for `--node-source`, `--node-template` and `--node-files`. Rejects any that the run would
 * ignore.
 */
export function planNodeFolders(
  { settings, sources }: Inputs,
  { name, program }: NodeKind,
  programs: Plan["programs"],
) {
  const fields: { nodeSource?: string; nodeFiles?: string } = {};
  const validationErrors: ValidationError[] = [];
  for (const [path, flag] of FLAGS) {
    const folder = settings[path];
    if (folder === undefined) continue;
    fields[path] = folder;
    sources.override(path, flag);
    if (program.programSources?.includes("checkout")) continue;
    const message = `${flag} is for logos nodes, but the plan has ${name} nodes`;
    validationErrors.push({
      code: "NR-PLAN-NODE-KIND",
      path,
      message,
      hint: `Remove ${flag}, or use --node-kind logos.`,
    });
  }
  const { nodeTemplate } = settings;
  if (nodeTemplate === undefined) return { fields, validationErrors };
  sources.override("nodeTemplate", "--node-template");
  const hasTool = checkoutOf({ ...fields, programs }) !== undefined;
  if (!hasTool || fields.nodeFiles !== undefined) {
    validationErrors.push({
      code: "NR-PLAN-NODE-KIND",
      path: "nodeTemplate",
      message: "--node-template is for a checkout's genesis tool, but no such tool makes the files of these nodes",
      hint: hasTool
        ? "Remove it or --node-files."
        : "Give --node-source a built checkout, and --against too if you use it.",
    });
  }
  return { fields: { ...fields, nodeTemplate }, validationErrors };
}
