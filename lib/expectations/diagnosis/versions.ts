import type { RunEvent } from "../../model/events/events.ts";
import { foldProgramStarts, type ProgramStart } from "../../model/evidence/folds/programs.ts";
import { names } from "../../model/evidence/text.ts";
import { buildText } from "../../model/programs.ts";
import type { History } from "./history.ts";

/** Says which version each node ran last, with a text for each program: `new 0.3.2 on validator-0`. */
export function versionTexts(events: readonly RunEvent[]): readonly string[] {
  return textsOf(foldProgramStarts(events));
}

/** The same as {@link versionTexts}, from a run's history. */
export function versionsIn({ nodes }: History): readonly string[] {
  return textsOf(nodes.flatMap(({ name, programs = [] }) => programs.map((program) => ({ node: name, program }))));
}

function textsOf(starts: readonly Pick<ProgramStart, "node" | "program">[]): readonly string[] {
  const last = new Map(starts.map(({ node, program }) => [node, buildText(program)]));
  const all = [...last.keys()].sort((a, b) => a.localeCompare(b, "en", { numeric: true }));
  return [...new Set(starts.map(({ program }) => buildText(program)))].map((build) => {
    const nodes = all.filter((node) => last.get(node) === build);
    return nodes.length > 0 ? `${build} on ${names(nodes)}` : `${build} was replaced`;
  });
}
