/* The rows above and below a chart, which share its time axis: faults, steps and nodes. */

import type { FaultHistory } from "../../expectations/diagnosis/history.ts";
import type { Span } from "../../model/evidence/span.ts";
import type { Lane, RunData, ShownStep } from "../page/data.ts";
import { box, brief, h, type Links, link } from "./dom.ts";
import type { Band } from "./plot.ts";
import type { TimeAxis } from "./time-axis.ts";

const STATES: Readonly<Record<Lane["spans"][number]["state"], string>> = {
  starting: "not started",
  ended: "down",
  paused: "paused",
  silent: "not answering",
  clock: "wrong clock",
  behind: "behind",
};

/** The width of a character in a label, in pixels. It errs on the wide side. */
const CHARACTER = 6.8;
const LABEL_ROWS = 2;

function row(name: Node | string, ...content: readonly Node[]): HTMLElement {
  return box("lane", box("name", name), box("track", ...content));
}

/** Puts each item into the first row that has room for it. The items must be sorted by their start. */
function packed<Item extends Span>(items: readonly Item[]): readonly (readonly Item[])[] {
  const rows: Item[][] = [];
  for (const item of items) {
    const free = rows.find((own) => (own.at(-1)?.to ?? 0) <= item.from);
    if (free) free.push(item);
    else rows.push([item]);
  }
  return rows;
}

function spanOfFault({ inForce, intended }: FaultHistory): Span {
  return inForce ?? { from: intended, to: intended };
}

export function spanOfStep({ startedAt, ended }: ShownStep, { history }: RunData): Span {
  return { from: startedAt, to: ended ? startedAt + ended.ms : Math.max(startedAt, history.end) };
}

/** Returns the bands of a run's faults and of the step that failed. */
export function bandsOf(run: RunData): readonly Band[] {
  return [
    ...run.history.faults.map((fault) => ({
      ...spanOfFault(fault),
      colour: fault.inForce ? "#f59e0b26" : "#f59e0b80",
    })),
    ...run.steps
      .filter(({ step }) => step === run.focus.step)
      .map((step) => ({ ...spanOfStep(step, run), colour: "#e5484d1c" })),
  ];
}

/** Labels the faults, with shorter words if there are many. @param width the width of the time axis, in pixels */
export function faultLabels({ history }: RunData, axis: TimeAxis, width: number, links: Links): readonly HTMLElement[] {
  const faults = history.faults
    .filter((fault) => axis.shows(spanOfFault(fault)))
    .sort((a, b) => spanOfFault(a).from - spanOfFault(b).from);
  const full = ({ kind, target, inForce, state }: FaultHistory) => `${kind} ${target}${inForce ? "" : ` (${state})`}`;
  const counted = (fault: FaultHistory) =>
    fault.targets.length > 2 ? `${fault.kind} ${fault.targets.length} nodes` : full(fault);
  const layouts = [counted, ({ kind }: FaultHistory) => kind].map((word) =>
    packed(
      faults.map((fault) => {
        const text = word(fault);
        const size = Math.min(width, CHARACTER * text.length + 14);
        const from = Math.max(0, Math.min(width * axis.fraction(spanOfFault(fault).from), width - size));
        return { fault, text, from, to: from + size };
      }),
    ),
  );
  // Labels that still don't fit appear when the reader zooms in.
  const rows = layouts.find(({ length }) => length <= LABEL_ROWS) ?? layouts.at(-1)?.slice(0, LABEL_ROWS) ?? [];
  return rows.toReversed().map((labels) =>
    row(
      "",
      ...labels.map(({ fault, text, from }) => {
        const properties = { className: "fault", title: `${fault.name}: ${full(fault)}`, tabIndex: -1 };
        const style = `left: ${(100 * from) / width}%`;
        return h("button", { ...properties, style, onclick: () => links.lookUp(fault.name) }, text);
      }),
    ),
  );
}

/** Draws the steps as bars. A step that is part of another is below it. */
export function stepLanes(run: RunData, axis: TimeAxis, mostRows: number): readonly HTMLElement[] {
  const rows = packed(
    run.steps
      .toSorted((a, b) => a.step - b.step)
      .map((step) => ({ ...spanOfStep(step, run), step }))
      .filter((span) => axis.shows(span)),
  );
  const shown = rows.filter((own, i) => i < mostRows || own.some(({ step }) => step.step === run.focus.step));
  return shown.map((own, i) => {
    const bars = own.map(({ step, ...span }) => {
      const className = `bar step ${step.ended?.outcome ?? "running"}`;
      const title = `${step.title}: ${brief(span.to - span.from)}`;
      return h(
        "span",
        { className, title, style: axis.place(span), onclick: () => axis.select(span.from) },
        step.title,
      );
    });
    return row(i === 0 ? "steps" : "", ...bars);
  });
}

/** Draws a node's programs below its lane. A program has the same colour on every node. */
function programRow(programs: NonNullable<Lane["programs"]>, { lanes }: RunData, axis: TimeAxis): HTMLElement {
  const all = [...new Set(lanes.flatMap((lane) => lane.programs?.map(({ label }) => label) ?? []))];
  const bars = programs
    .filter((span) => axis.shows(span))
    .map(({ label, sha256, ...span }) => {
      const title = `${label} from ${brief(span.from)}${sha256 === undefined ? "" : `, SHA-256 ${sha256}`}`;
      const style = `${axis.place(span)}; --hue: ${210 + 85 * all.indexOf(label)}`;
      return h("span", { className: "bar program", title, style, onclick: () => axis.select(span.from) }, label);
    });
  return row("", ...bars);
}

/** Draws when each of the first nodes was up, down or behind, and a key to the colours. */
export function nodeLanes(run: RunData, axis: TimeAxis, links: Links, most = run.lanes.length): HTMLElement {
  const lanes = run.lanes.slice(0, most);
  const whole = { from: 0, to: run.history.end };
  const rows = lanes.flatMap(({ node, spans, programs }) => {
    const bars = spans
      .filter((span) => axis.shows(span))
      .map(({ state, ...span }) => {
        const title = `${STATES[state]} from ${brief(span.from)} to ${brief(span.to)}`;
        const properties = { className: `bar is-${state}`, title, role: "img", style: axis.place(span) };
        return h("span", { ...properties, onclick: () => axis.select(span.from) });
      });
    const name = link(node, () => links.lookUp(node));
    // Skip this link when tabbing, because the table of nodes has the same links.
    name.tabIndex = -1;
    name.classList.toggle("failed", run.focus.nodes.includes(node));
    const states = row(name, h("span", { className: "bar is-up", style: axis.place(whole) }), ...bars);
    return programs ? [states, programRow(programs, run, axis)] : [states];
  });
  const seen = new Set<string>(lanes.flatMap(({ spans }) => spans.map(({ state }) => state)));
  const key = [["up", "up"], ...Object.entries(STATES).filter(([state]) => seen.has(state))].map(([state, word]) =>
    h("span", {}, h("i", { className: `is-${state}` }), word ?? ""),
  );
  const more = run.lanes.length - lanes.length;
  const rest = more > 0 ? [h("span", { className: "rest" }, `${more} more in the timeline`)] : [];
  return box(
    "nodes",
    box("rows", ...rows),
    box("key", ...key, h("span", { className: "selected" }, h("i", {}), "selected moment"), ...rest),
  );
}
