import { marginText, usedBy } from "../../diagnosis/margin.ts";
import type { Figure, Margin } from "../../model/verdict.ts";
import type { RunData } from "../page/data.ts";
import { type Child, h, type Links, link, linked, note, pairs, seconds, state, table, timeLink } from "./dom.ts";

/** Renders a stateless section of the page. */
export type Summary = (run: RunData, links: Links) => readonly Child[];

function list(texts: readonly string[], links: Links): HTMLElement {
  return h("ul", {}, ...texts.map((text) => h("li", {}, ...linked(text, links))));
}

export const reasons: Summary = (run, links) =>
  run.reasons.length === 0
    ? [note("There is nothing to explain so far.")]
    : run.reasons.flatMap(({ title, culprits }) => [h("h3", {}, title), list(culprits, links)]);

export const expectations: Summary = (run, links) => {
  if (run.expectations.length === 0) return [note("Nothing has been judged.")];
  const named = (prefix: string, values: Readonly<Record<string, Figure>>) =>
    Object.entries(values).map(([name, value]) => [prefix + name, value ?? "none"] as const);
  return run.expectations.map(({ expectation, outcome, summary, margins, figures, limits, findings }) =>
    h(
      "details",
      {},
      h("summary", {}, state(outcome), " ", h("strong", {}, expectation), `: ${summary}`, ...margins.map(nearness)),
      list(findings, links),
      pairs([...named("", figures), ...named("limit ", limits)]),
    ),
  );
};

function nearness(margin: Margin): HTMLElement {
  const meter = h("meter", {
    value: Math.min(1, usedBy(margin)),
    low: 0.9,
    high: 0.999,
    optimum: 0,
    ariaLabel: "Allowance used",
  });
  return h("div", { className: "dim" }, meter, marginText(margin));
}

export const faults: Summary = ({ history }, links) => [
  table(
    ["Fault", "Kind", "Target", "Due", "In force", "Until", "State", "Seen"],
    history.faults.map(({ name, kind, target, intended, inForce, ...fault }) => [
      link(name, () => links.lookUp(name)),
      kind,
      target,
      seconds(intended),
      inForce && timeLink(inForce.from, links),
      inForce && seconds(inForce.to),
      state(fault.state),
      fault.seen,
    ]),
  ),
];

/** Maximum number of gaps in the table. The timeline shows all of them. */
const MOST_GAPS = 10;

export const gaps: Summary = ({ history }, links) => {
  const longest = history.gaps.toSorted((a, b) => b.toSlot - b.fromSlot - (a.toSlot - a.fromSlot)).slice(0, MOST_GAPS);
  const rows = longest.map(({ from, fromSlot, toSlot, cause, text }) => [
    timeLink(from, links),
    toSlot - fromSlot + 1,
    cause,
    h("span", {}, ...linked(text, links)),
  ]);
  return [table(["From", "Slots", "Cause", "Explanation"], rows)];
};

export const nodes: Summary = ({ history }, links) => {
  const showsLeaders = history.blocks.some(({ leader }) => leader !== null);
  const rows = history.nodes.map(({ name, stake, starts, heights, reorganisations, lag }) => {
    const [, height, final] = heights.at(-1) ?? [];
    const made = showsLeaders ? history.blocks.filter(({ leader }) => leader === name) : undefined;
    const kept = made?.filter(({ isCanonical }) => isCanonical);
    return [
      link(name, () => links.lookUp(name)),
      stake,
      starts,
      height,
      final,
      made?.length,
      kept?.length,
      reorganisations.length,
      lag && seconds(lag.to - lag.from),
    ];
  });
  return [
    table(
      ["Node", "Stake", "Starts", "Height", "Final", "Blocks made", "In the chain", "Reorganisations", "Longest lag"],
      rows,
    ),
  ];
};

export const stages: Summary = (run) => [
  table(
    ["Stage", "Outcome", "Time"],
    run.stages.map(({ stage, outcome, ms }) => [stage, state(outcome), seconds(ms)]),
  ),
];

export const facts: Summary = (run) => [
  pairs(run.facts),
  h("details", {}, h("summary", {}, "Plan"), h("pre", {}, run.plan)),
];
