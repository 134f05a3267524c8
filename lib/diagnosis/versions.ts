import { lastPrograms } from "../evidence/folds/programs.ts";
import { names } from "../evidence/text.ts";
import type { RunEvent } from "../model/events.ts";
import { buildText } from "../model/programs.ts";

/** Says which version each node ran last, with a text for each program: `new 0.3.2 on validator-0`. */
export function versionTexts(events: readonly RunEvent[]): readonly string[] {
  return lastPrograms(events).map(
    ({ program, nodes }) => `${buildText(program)} ${nodes.length > 0 ? `on ${names(nodes)}` : "was replaced"}`,
  );
}
