import type { ShownMetric } from "../page/data.ts";
import {
  box,
  brief,
  gauge,
  h,
  link,
  linked,
  list,
  pairs,
  type Summary,
  seconds,
  state,
  table,
  timeLink,
} from "./dom.ts";

export const reasons: Summary = (run, links) =>
  run.reasons.flatMap(({ title, culprits }) => [h("h3", {}, title), list(culprits, links)]);

export const expectations: Summary = (run, links) =>
  run.expectations.map(({ name, outcome, summary, margins, figures, limits, findings, remarks }) =>
    h(
      "details",
      { className: "expectation" },
      h(
        "summary",
        {},
        h("span", {}, state(outcome)),
        h("strong", {}, name),
        box("", summary, ...margins.map(nearness), ...remarks.map((text) => box("remark", text))),
      ),
      list(findings, links),
      box(
        "beside",
        ...Object.entries({ Metrics: figures, Limits: limits })
          .filter(([, entries]) => entries.length > 0)
          .map(([title, entries]) => box("", h("h3", {}, title), pairs(entries))),
      ),
    ),
  );

function nearness({ name, text, limit }: ShownMetric): HTMLElement {
  return box("dim margin", ...(limit ? [gauge(limit), `${name}: ${text}, ${limit.text}`] : []));
}

export const faults: Summary = ({ history }, links) =>
  history.faults.length === 0
    ? []
    : [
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
  return rows.length === 0 ? [] : [table(["From", "Slots", "Cause", "Explanation"], rows)];
};

export const nodes: Summary = ({ history, lanes, focus }, links) => {
  const ordered = lanes.flatMap(({ node }) => history.nodes.find(({ name }) => name === node) ?? []);
  const showsLeaders = history.blocks.some(({ leader }) => leader !== null);
  const rows = ordered.map(({ name, stake, starts, heights, reorganisations, lag }) => {
    const [, height, final] = heights.at(-1) ?? [];
    const made = showsLeaders ? history.blocks.filter(({ leader }) => leader === name) : undefined;
    const kept = made?.filter(({ isCanonical }) => isCanonical);
    return [
      h(
        "span",
        {},
        link(name, () => links.lookUp(name)),
        ...(focus.nodes.includes(name) ? [" ", h("strong", { className: "state culprit" }, "cause")] : []),
      ),
      stake,
      starts,
      height,
      final,
      made?.length,
      kept?.length,
      reorganisations.length,
      lag && brief(lag.to - lag.from),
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
