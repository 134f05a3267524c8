import { counted, names } from "../../model/evidence/text.ts";
import type { Plan } from "../../model/plan.ts";

/** The text counts a program's nodes if there are more than this. */
const MOST_NAMED = 5;

/** Describes each named program: its source, its patch, and the nodes that start with it. */
export function programEntries({ programs = [], topology }: Plan): (readonly [string, string[]])[] {
  return programs.map(({ name, source, configPatch }) => {
    const nodes = topology.nodes.filter(({ program }) => program === name).map((node) => node.name);
    const what = source ? `the ${source.type} ${source.name}` : "the run's usual program";
    const patch = configPatch ? ` with a patch (${Object.keys(configPatch).join(", ")})` : "";
    const who = nodes.length > MOST_NAMED ? counted(nodes.length, "node") : names(nodes) || "no node";
    return [name, [`${what}${patch}; at the start on ${who}`]];
  });
}
