/** Lists the bugs of a search or a comparison, so that a few of them fit on one screen. */

import { counted } from "../../model/evidence/text.ts";
import { printable } from "../../report/printable.ts";
import { fit, paintFor, type Screen, widthOf } from "../../report/screen.ts";
import { clamp, shortIds } from "../../report/shorten.ts";

export interface ListedBug {
  /** Says what the node did wrong. */
  readonly title: string;
  /** The node's own error message, if no report page quotes it. */
  readonly reason?: string | undefined;
  /** Short facts, such as how often the bug shows. */
  readonly facts: readonly (string | false | undefined)[];
  /** The path of the bug's report, or another text that the user may copy. It is never truncated. */
  readonly place: string | undefined;
}

const INDENT = 5;
const MAX_LINES = 2;

export function otherWays(symptoms: number): string | false {
  return symptoms > 0 && `also seen in ${counted(symptoms, "other way")}`;
}

/** Breaks a line that is too long because of wide characters. Their scripts have no spaces at which to wrap. */
function narrowed(line: string, columns: number): string[] {
  if (widthOf(line) <= Math.max(columns, line.length)) return [line];
  const start = fit(line, columns).slice(0, -1);
  return [start, ...narrowed(line.slice(start.length), columns)];
}

/** @param bugs sorted with the worst first */
export function bugList(bugs: readonly ListedBug[], screen: Screen): string {
  const paint = paintFor(screen);
  const columns = Math.max(40, screen.columns()) - INDENT;
  const wrapped = (text = "") =>
    text ? clamp(shortIds(printable(text)), columns, MAX_LINES).flatMap((line) => narrowed(line, columns)) : [];
  const beside = (left: string, right: string, painted = left) => {
    const gap = columns - widthOf(left) - widthOf(right);
    return right === "" ? (gap >= 0 ? painted : undefined) : gap >= 2 ? painted + " ".repeat(gap) + right : undefined;
  };
  const lines = bugs.flatMap(({ title, reason, facts, place = "" }, index) => {
    const [heading, where] = [wrapped(title), printable(place)];
    const [last, bold] = [heading.at(-1) ?? "", heading.map((part) => paint("bold", part))];
    const said = facts.flatMap((fact) => fact || []);
    // The first facts move up beside the title if that saves a line.
    const layouts = Array.from({ length: said.length + 1 }, (_, moved) => ({
      top: moved === 0 ? bold.at(-1) : beside(last, said.slice(0, moved).join("; "), bold.at(-1)),
      bottom: moved === said.length ? where : beside(said.slice(moved).join("; "), where),
    }));
    const { top, bottom } = layouts.find((one) => one.top !== undefined && one.bottom !== undefined) ?? {};
    const below = bottom === undefined ? [...wrapped(said.join("; ")), where] : [bottom];
    return [...bold.slice(0, -1), top ?? bold.at(-1), ...wrapped(reason), ...below]
      .filter(Boolean)
      .map((line, i) => `${(i === 0 ? `${index + 1}  ` : "").padStart(INDENT)}${line}\n`);
  });
  return lines.join("");
}
