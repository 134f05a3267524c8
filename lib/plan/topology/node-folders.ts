import type { NodeKind } from "../../model/node/node-kind.ts";
import type { Objection } from "../../model/objection.ts";
import type { Inputs } from "../inputs.ts";

const FLAGS = [
  ["nodeSource", "--node-source"],
  ["nodeFiles", "--node-files"],
] as const;

/** Returns the plan's fields for a checkout and for finished files. Refuses them if the node kind would ignore them. */
export function planNodeFolders({ settings, sources }: Inputs, { name, program }: NodeKind) {
  const fields: { nodeSource?: string; nodeFiles?: string } = {};
  const objections: Objection[] = [];
  for (const [path, flag] of FLAGS) {
    const folder = settings[path];
    if (folder === undefined) continue;
    fields[path] = folder;
    sources.override(path, flag);
    if (program.programSources?.includes("checkout")) continue;
    const message = `${flag} is for logos nodes, but the plan has ${name} nodes`;
    objections.push({ code: "NR-PLAN-NODE-KIND", path, message, hint: `Remove ${flag}, or use --node-kind logos.` });
  }
  return { fields, objections };
}
