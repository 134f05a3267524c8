import type { ShownStep } from "../page/data.ts";
import { box, brief, h, type Links, linked, type Summary, state, table, timeLink } from "./dom.ts";
import { spanOfStep } from "./lanes.ts";

function placeOf({ source }: ShownStep): string {
  return source ? `${source.file.split("/").at(-1)}:${source.line}` : "";
}

/** Shows what a step expected and what it saw, and its line of the scenario. */
export function failureOf(step: ShownStep, links: Links): readonly HTMLElement[] {
  const failure = step.ended?.failure;
  if (!failure) return [];
  const within = step.withinMs === undefined ? "" : `, within ${brief(step.withinMs)}`;
  const entries = [
    ["Expected", failure.expected + within],
    ["Seen", failure.seen],
  ] as const;
  return [
    h(
      "dl",
      { className: "failure" },
      ...entries.flatMap(([name, text]) => [h("dt", {}, name), h("dd", {}, ...linked(text, links))]),
    ),
    ...(step.source ? [h("pre", {}, h("span", { className: "dim" }, `${placeOf(step)}\n`), step.code ?? "")] : []),
  ];
}

export const steps: Summary = (run, links) => {
  const rows = run.steps.map((step) => {
    const { from, to } = spanOfStep(step, run);
    const title = h("div", { style: `margin-left: ${1.25 * step.depth}em` }, step.title, ...failureOf(step, links));
    return [
      state(step.ended?.outcome ?? (run.progress ? "running" : "cut off")),
      title,
      timeLink(from, links),
      box("whole", brief(to - from)),
      step.withinMs === undefined ? null : box("whole", brief(step.withinMs)),
      step.source && h("code", { title: `${step.source.file}\n${step.code ?? ""}` }, placeOf(step)),
    ];
  });
  return rows.length === 0 ? [] : [table(["Outcome", "Step", "Start", "Duration", "Deadline", "Source"], rows)];
};
