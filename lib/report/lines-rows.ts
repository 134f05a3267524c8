import type { Unrun } from "../host/line-counts/lcov.ts";
import type { BuildLines, LinesReport } from "../host/line-counts/lines-report.ts";
import { counted } from "../model/evidence/text.ts";

/** A label and its text. "whole" keeps the text on one line, so that the user can copy it. */
type Row = readonly [label: string, text: string, copied?: "whole"];

const MOST_PARTS = 5;

/** Says how much of the nodes' code has run, and names the largest parts that haven't. */
export function linesRows({ builds, problems }: LinesReport, shown = (path: string) => path): readonly Row[] {
  return [
    ...builds.flatMap((build) => buildRows(build, shown)),
    ...problems.map((problem): Row => ["warning", problem, "whole"]),
  ];
}

function buildRows({ file, lines, run, neverRun }: BuildLines, shown: (path: string) => string): readonly Row[] {
  // Round down, so that 100 % means that every line ran.
  const percent = Math.floor((100 * run) / Math.max(1, lines));
  return [
    ["lines", `${percent} % ran (${run} of ${lines}): ${shown(file)}`, "whole"],
    ...neverRun.slice(0, MOST_PARTS).map((part, i): Row => [i === 0 ? "never ran" : "", unrunText(part), "whole"]),
  ];
}

export function unrunText({ file, from, to, lines }: Unrun): string {
  return `${file}:${from === to ? from : `${from}-${to}`} (${counted(lines, "line")})`;
}
