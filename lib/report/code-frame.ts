import { readRegular } from "../host/run-folder/regular-file.ts";
import type { Place } from "../plan/call-site.ts";
import { printableSource } from "./printable.ts";
import { fit, type Paint } from "./screen.ts";

/**
 * Renders a line of a user's file between its neighbours, with a caret under the column. Returns no lines if the file
 * can't be read, for example because the run was on another machine.
 * @param around how many lines to show before and after it
 */
export function codeFrame({ file, line, column }: Place, around: number, columns: number, paint: Paint): string[] {
  const all = linesOf(file);
  const marked = all[line - 1];
  if (marked === undefined) return [];
  const first = Math.max(1, line - around);
  const lines = all.slice(first - 1, line + around);
  const digits = String(first + lines.length - 1).length;
  const width = Math.max(20, columns - digits - 5);
  const caret = shown(marked.slice(0, column - 1)).length;
  const indent = Math.min(caret, ...lines.map((text) => shown(text).search(/\S/)).filter((at) => at >= 0));
  // Scroll the excerpt to the caret if necessary, because a minified or chained line can be far wider than the screen.
  const skipped = caret - indent < width - 10 ? indent : caret - Math.floor(width / 2);
  return lines.flatMap((text, i) => {
    const number = `${String(first + i).padStart(digits)} |`;
    const code = fit(` ${shown(text).slice(skipped)}`.trimEnd(), width + 1);
    if (first + i !== line) return paint("dim", `  ${number}${code}`);
    const under = `${paint("dim", `  ${" ".repeat(digits)} |`)} ${" ".repeat(caret - skipped)}${paint("red", "^")}`;
    return [`${paint("red", ">")} ${paint("dim", number)}${code}`, under];
  });
}

function shown(code: string): string {
  return printableSource(code.replaceAll("\t", "  "));
}

function linesOf(file: string): readonly string[] {
  try {
    return readRegular(file).trimEnd().split(/\r?\n/);
  } catch {
    // Show no excerpt if the file can't be read. The verdict must still be printed, and it names the file and line
    // anyway.
    return [];
  }
}
