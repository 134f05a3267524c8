/* The parts of the first screen. */

import type { Progress, ShownFigure } from "../page/data.ts";
import { box, brief, gauge, h, linked, note, type Summary, state } from "./dom.ts";
import { failureOf } from "./steps.ts";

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

function progressOf({ stage, elapsedMs, leftMs }: Progress): HTMLElement {
  const whole = (ms: number) => brief(1_000 * Math.round(ms / 1_000));
  const left = leftMs >= 1_000 ? `about ${whole(leftMs)} left` : "almost done";
  return box(
    "sentence",
    `Stage ${stage}: ${whole(elapsedMs)} so far, ${left}`,
    h("progress", { max: elapsedMs + leftMs, value: elapsedMs, ariaLabel: "Progress" }),
  );
}

function tile({ name, text, limit }: ShownFigure): HTMLElement {
  return box(
    `card tile ${limit?.isBroken ? "broken" : ""}`,
    h("div", { className: "dim", title: name }, name),
    h("strong", {}, text),
    ...(limit ? [box("dim", gauge(limit), limit.text)] : []),
  );
}

export const keyFigures: Summary = (run) => run.keyFigures.map(tile);

/** The causes of the verdict in short, and a mark for each expectation. */
export const findings: Summary = (run, links) => {
  const [reason] = run.reasons;
  const failed = run.steps.find(({ step }) => step === run.focus.step);
  const passed = run.expectations.filter(({ outcome }) => outcome === "passed");
  const causes = failed
    ? [h("h2", {}, "The step that failed"), h("p", {}, h("strong", {}, failed.title)), ...failureOf(failed, links)]
    : reason && run.verdict !== "passed" && reason.culprits.length > 0
      ? [h("h2", {}, "Causes"), h("ul", {}, ...reason.culprits.map((text) => h("li", {}, ...linked(text, links))))]
      : [];
  const marks = run.expectations.map(({ name, outcome, summary }) =>
    h("div", { className: `mark ${outcome}`, title: `${outcome}: ${summary}` }, name, box("dim", summary)),
  );
  const judged =
    marks.length === 0
      ? [h("h2", {}, "Expectations"), note(run.progress ? "They are judged at the end." : "Nothing has been judged.")]
      : [h("h2", {}, `${passed.length} of ${marks.length} expectations passed`), box("marks", ...marks)];
  return [...(causes.length > 0 ? [box("causes", ...causes)] : []), box("judged", ...judged)];
};
