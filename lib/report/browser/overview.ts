/* The parts of the first screen. */

import { sumBy } from "../../core/statistics/sum.ts";
import type { Progress, ShownFailure, ShownMetric } from "../page/data.ts";
import { box, gauge, h, type Links, linked, list, note, type Summary, state } from "./dom.ts";
import { codeOf, factsOf } from "./steps.ts";

export const verdict: Summary = (run) => [
  h("h1", {}, state(run.verdict), " ", run.name),
  run.progress ? progressOf(run.progress) : h("p", { className: "sentence", title: run.why }, run.why),
  h(
    "dl",
    { className: "description", ariaLabel: "What was tested" },
    ...run.description.map(({ name, text, detail }) =>
      h(
        "div",
        { title: `${text}\n${detail}` },
        h("dt", {}, name),
        h("dd", {}, text),
        h("dd", { className: "dim" }, detail),
      ),
    ),
  ),
];

function progressOf({ text, time }: Progress): HTMLElement {
  // If the remaining time is unknown, the progress bar gets no value and only shows activity.
  const done = time && { max: time.wholeMs, value: time.wholeMs - time.leftMs };
  return box("sentence", text, h("progress", { ...done, ariaLabel: "Progress" }));
}

function tile({ name, text, limit }: ShownMetric): HTMLElement {
  return box(
    `card tile ${limit?.isBroken ? "broken" : ""}`,
    h("div", { className: "dim", title: name }, name),
    h("strong", {}, text),
    ...(limit ? [box("dim", gauge(limit), limit.text)] : []),
  );
}

export const keyMetrics: Summary = (run) => run.keyMetrics.map(tile);

/** Maximum number of causes that get a bar. */
const MOST_BARS = 5;

function causesOf({ title, counts, facts, quoted, source, lines }: ShownFailure, links: Links): readonly HTMLElement[] {
  const total = sumBy(counts, ([, count]) => count);
  const rest = sumBy(counts.slice(MOST_BARS), ([, count]) => count);
  const bars = [...counts.slice(0, MOST_BARS), ...(rest > 0 ? [["for other reasons", rest] as const] : [])].map(
    ([cause, count]) =>
      box(
        "cause",
        h("strong", {}, String(count)),
        box("", ...linked(cause, links), h("i", { style: `width: ${(100 * count) / total}%` })),
      ),
  );
  const parts = [
    ...bars,
    ...(facts.length > 0 ? [factsOf(facts, links)] : []),
    ...(quoted.length > 0 ? [h("pre", {}, quoted.join("\n"))] : []),
    ...(source ? [codeOf(source, source.code)] : []),
    ...(lines.length > 0 ? [list(lines, links)] : []),
  ];
  return parts.length === 0 ? [] : [h("div", { className: "causes", tabIndex: 0 }, h("h2", {}, title), ...parts)];
}

/** Shows a summary of the verdict's causes, and a status mark for each expectation. */
export const findings: Summary = (run, links) => {
  const passed = run.expectations.filter(({ outcome }) => outcome === "passed");
  const empty = run.expectations.filter(({ outcome }) => outcome === "not judged").length;
  const marks = run.expectations.map(({ name, outcome, summary }) => {
    const title = `${outcome}: ${summary}`;
    const isEmpty = outcome === "not judged";
    return h(
      "div",
      { className: `mark ${isEmpty ? "unjudged" : outcome}`, title },
      name,
      box("dim", isEmpty ? title : summary),
    );
  });
  const count = `${passed.length} of ${marks.length - empty} checks passed${empty === 0 ? "" : `, ${empty} not judged`}`;
  const remarks = run.expectations.flatMap(({ name, remarks }) =>
    remarks.map((text) => box("remark", `${name}: ${text}`)),
  );
  const judged =
    marks.length === 0
      ? [h("h2", {}, "Expectations"), note(run.progress ? "They are judged at the end." : "Nothing has been judged.")]
      : [h("h2", {}, count), ...remarks, box("marks", ...marks)];
  return [...(run.failure ? causesOf(run.failure, links) : []), box("judged", ...judged)];
};
