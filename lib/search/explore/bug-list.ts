/** Lists the bugs of a search or a comparison, so that a few of them fit on one screen. */

import { counted } from "../../model/evidence/text.ts";
import { printable } from "../../report/printable.ts";
import { paintFor, type Screen, widthOf } from "../../report/screen.ts";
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

/** @param bugs sorted with the worst first */
export function bugList(bugs: readonly ListedBug[], screen: Screen): string {
  const paint = paintFor(screen);
  const columns = Math.max(40, screen.columns()) - INDENT;
  const wrapped = (text = "") => (text ? clamp(shortIds(printable(text)), columns, MAX_LINES) : []);
  const lines = bugs.flatMap(({ title, reason, facts, place = "" }, index) => {
    const [said, where] = [wrapped(facts.filter(Boolean).join("; ")), printable(place)];
    const gap = columns - widthOf(said.at(-1) ?? "") - widthOf(where);
    const isBeside = said.length === 1 && where !== "" && gap >= 2;
    const below = isBeside ? [`${said[0]}${" ".repeat(gap)}${where}`] : [...said, where].filter(Boolean);
    return [...wrapped(title).map((part) => paint("bold", part)), ...wrapped(reason), ...below].map(
      (line, i) => `${(i === 0 ? `${index + 1}  ` : "").padStart(INDENT)}${line}\n`,
    );
  });
  return lines.join("");
}
