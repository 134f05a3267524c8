import { basename, relative, sep } from "node:path";
import { VERDICTS_WORST_FIRST } from "../model/verdict.ts";
import type { RunReport } from "../run/run-report.ts";
import { escapeHtml, htmlDocument } from "./page/html.ts";
import { PAGE_FILE } from "./reporter.ts";
import { tableText } from "./screen.ts";

/** The settings that distinguish a run from the other runs of the same command. */
export type Fields = readonly (readonly [name: string, value: string])[];

/** A finished run, as the command's summary lists it. */
export interface Ended extends Pick<RunReport, "name" | "verdict" | "why" | "seed"> {
  readonly folder: string;
  readonly fields: Fields;
  readonly command: string;
  readonly headlines: Fields;
}

/** The key figures that the summary shows for each run: title, expectation kind, figure name and unit. */
const HEADLINES = [
  ["blocks", "liveness", "blocks", ""],
  ["longest gap", "liveness", "longestGap", ""],
  ["included", "transaction-inclusion", "included", ""],
  ["p99", "transaction-inclusion", "inclusionP99Ms", "ms"],
  ["blobs", "data-availability", "included", ""],
] as const;

export function headlinesOf({ expectations }: RunReport): Fields {
  return HEADLINES.flatMap(([title, kind, figure, unit]) => {
    const value = expectations.find((one) => one.kind === kind)?.figures[figure];
    return typeof value === "number" ? [[title, `${value}${unit}`] as const] : [];
  });
}

/** Adds the fields to a run's name: `chaos [wallets.count=50]`. */
export function labelled(name: string, fields: Fields): string {
  return fields.length === 0 ? name : `${name} [${fieldsText(fields)}]`;
}

function fieldsText(fields: Fields): string {
  return fields.map((field) => field.join("=")).join(" ");
}

/** Formats a line for each run, and the number of runs per verdict. @param absent shards that are missing */
export function summaryText(ended: readonly Ended[], planned: number, absent: readonly string[] = []): string {
  const rows = ended.map(({ verdict, name, fields, seed, folder, headlines }) => [
    verdict,
    name,
    fieldsText(fields.filter(([field]) => field !== "seed")),
    `--seed ${seed}`,
    basename(folder),
    headlines.map((headline) => headline.join(" ")).join(", "),
  ]);
  return `${tableText(rows.some((row) => row[2] !== "") ? rows : rows.map((row) => row.toSpliced(2, 1)))}${tally(ended, planned, absent)}\n`;
}

function tally(ended: readonly Ended[], planned: number, absent: readonly string[]): string {
  const counts = VERDICTS_WORST_FIRST.map(
    (each) => [ended.filter(({ verdict }) => verdict === each).length, each] as const,
  );
  const notRun = Number.isFinite(planned) ? planned - ended.length : 0;
  return [...counts, [notRun, "not run"] as const]
    .filter(([count]) => count > 0)
    .map((each) => each.join(" "))
    .concat(absent.map((shard) => `${shard} is missing`))
    .join(", ");
}

/** Renders a page with a row for each run. @param page the folder of the page, and the shards that are missing */
export function summaryHtml(
  ended: readonly Ended[],
  planned: number,
  page: { readonly folder: string; readonly absent?: readonly string[] },
): string {
  const pathTo = (folder: string) => relative(page.folder, folder).split(sep).map(encodeURIComponent).join("/") || ".";
  const columns = (["fields", "headlines"] as const).flatMap((part) =>
    [...new Set(ended.flatMap((run) => run[part].map(([name]) => name)))].map((name) => ({ part, name })),
  );
  const link = ({ folder, verdict }: Ended) =>
    `<a class="${verdict}" href="${pathTo(folder)}/${PAGE_FILE}">${verdict}</a>`;
  const head = ["verdict", "scenario", ...columns.map(({ name }) => name)].map(
    (name) => `<th scope="col">${escapeHtml(name)}</th>`,
  );
  const rows = ended.map((run) => {
    const cells = [run.name, ...columns.map(({ part, name }) => new Map(run[part]).get(name) ?? "-")];
    return `<tr><td>${link(run)}</td>${cells.map((cell) => `<td>${escapeHtml(cell)}</td>`).join("")}</tr>`;
  });
  const reasons = ended
    .filter(({ verdict }) => verdict !== "passed")
    .map(
      (run) =>
        `<h2>${link(run)} ${escapeHtml(`${run.name} ${fieldsText(run.fields)}`)}</h2><p>${escapeHtml(run.why)}</p><pre>${escapeHtml(run.command)}</pre>`,
    );
  const title = tally(ended, planned, page.absent ?? []);
  const grid = `<div class="scroll" tabindex="0"><table><thead><tr>${head.join("")}</tr></thead><tbody>${rows.join("\n")}</tbody></table></div>`;
  return htmlDocument(title, `<main><h1>${title}</h1>\n${grid}\n${reasons.join("\n")}</main>`);
}
