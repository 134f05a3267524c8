import type { Pairs, ShownStep } from "../page/data.ts";
import { box, brief, h, type Links, linked, type Summary, state, table, timeLink } from "./dom.ts";
import { spanOfStep } from "./lanes.ts";

type Source = Pick<NonNullable<ShownStep["source"]>, "file" | "line">;

function placeOf({ file, line }: Source): string {
  return `${file.split("/").at(-1)}:${line}`;
}

/** Shows a line of the scenario below its source location. */
export function codeOf(source: Source, code: string): HTMLElement {
  return h("pre", {}, box("dim", placeOf(source)), code);
}

export function factsOf(facts: Pairs, links: Links): HTMLElement {
  const entries = facts.flatMap(([name, text]) => [h("dt", {}, name), h("dd", {}, ...linked(text, links))]);
  return h("dl", {}, ...entries);
}

function failureOf({ ended, source, code }: ShownStep, links: Links): readonly HTMLElement[] {
  if (!ended?.failure) return [];
  const facts = Object.entries({ expected: ended.failure.expected, "last seen": ended.failure.seen });
  return [factsOf(facts, links), ...(source && code ? [codeOf(source, code)] : [])];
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
      step.source && h("code", { title: `${step.source.file}\n${step.code ?? ""}` }, placeOf(step.source)),
    ];
  });
  return rows.length === 0 ? [] : [table(["Outcome", "Step", "Start", "Duration", "Deadline", "Source"], rows)];
};
