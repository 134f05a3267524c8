import { shortId } from "../../expectations/diagnosis/words.ts";
import type { RunData, ShownMetric } from "../page/data.ts";
import type { TextPart } from "../page/mentions.ts";

/** Content of an element. Strings are never parsed as HTML. */
export type Child = Node | string;

/** A section of the page. It keeps the reader's input when newer data arrives. */
export interface View {
  readonly element: HTMLElement;
  /** Hides the element if the run has nothing for it. */
  show(run: RunData): void;
}

/** Actions that navigate from one section of the page to another. */
export interface Links {
  lookUp(id: string): void;
  /** Splits a text into plain parts and mentions of the run's ids and names. */
  partsOf(text: string): readonly TextPart[];
  /** Selects a moment on the time axis, and shows the logs of that moment. */
  jumpTo(t: number): void;
}

/** Renders a stateless section of the page. It returns nothing if the run has nothing for it. */
export type Summary = (run: RunData, links: Links) => readonly Child[];

/** Creates a view that renders into `body`, which is `element` or a part of it. */
export function viewOf(render: Summary, links: Links, body: HTMLElement, element = body): View {
  let drawn: string | undefined;
  return {
    element,
    show(run) {
      const next = h("div", {}, ...render(run, links));
      element.hidden = !next.hasChildNodes();
      // Leave unchanged sections alone, so that they keep their focus and expanded details.
      if (next.textContent === drawn) return;
      drawn = next.textContent;
      body.replaceChildren(...next.childNodes);
    },
  };
}

export function h<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  properties: Partial<Omit<HTMLElementTagNameMap[Tag], "style">> & { style?: string },
  ...children: readonly Child[]
): HTMLElementTagNameMap[Tag] {
  const element = document.createElement(tag);
  Object.assign(element, properties);
  element.append(...children);
  return element;
}

/** Creates an element that only needs a class. */
export function box(className: string, ...children: readonly Child[]): HTMLElement {
  return h("div", { className }, ...children);
}

export function section(title: string, ...children: readonly Child[]): HTMLElement {
  return h("section", { ariaLabel: title, className: "card" }, h("h2", {}, title), ...children);
}

export function table(
  head: readonly string[],
  rows: readonly (readonly (Child | number | null | undefined)[])[],
): HTMLElement {
  if (rows.length === 0) return note("None.");
  const body = h("tbody", {});
  for (const row of rows)
    body.append(h("tr", {}, ...row.map((cell) => h("td", {}, cell instanceof Node ? cell : String(cell ?? "-")))));
  const top = h("thead", {}, h("tr", {}, ...head.map((name) => h("th", { scope: "col" }, name))));
  return h("div", { className: "scroll", tabIndex: 0 }, h("table", {}, top, body));
}

export function pairs(entries: readonly (readonly [string, unknown])[]): HTMLElement {
  return h("dl", {}, ...entries.flatMap(([name, value]) => [h("dt", {}, name), h("dd", {}, String(value))]));
}

export function note(text: string): HTMLElement {
  return h("p", { className: "dim" }, text);
}

/** Shows a verdict or another state in its colour. */
export function state(word: string): HTMLElement {
  return h("strong", { className: `state ${word === "not judged" ? "unjudged" : word}` }, word);
}

export function link(text: string, onclick: () => void): HTMLElement {
  // Use a link and not a button, because a link wraps with the sentence around it.
  const follow = (event: Event) => {
    event.preventDefault();
    onclick();
  };
  return h("a", { className: "link", href: "#", onclick: follow }, text);
}

export function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(3)}s`;
}

/** Durations of at least this length are shown with minutes. */
export const LONG_MS = 600_000;

/** Formats a duration or a moment for a glance: `250ms`, `7.67s`, `12m30s`. */
export function brief(ms: number, isLong = ms >= LONG_MS): string {
  if (ms === 0) return "0s";
  if (ms > 0 && ms < 999.5) return `${Number(ms.toPrecision(3))}ms`;
  if (!isLong) return `${Number((ms / 1_000).toPrecision(3))}s`;
  const whole = Math.round(ms / 1_000);
  const parts = { h: Math.floor(whole / 3_600), m: Math.floor(whole / 60) % 60, s: whole % 60 };
  return Object.entries(parts)
    .flatMap(([unit, count]) => (count > 0 ? `${count}${unit}` : []))
    .join("");
}

export function timeLink(t: number, { jumpTo }: Links): HTMLElement {
  return link(seconds(t), () => jumpTo(t));
}

/** Turns the ids in a text, and the names that the run has, into links to their histories. */
export function linked(whole: string, { lookUp, partsOf }: Links): readonly Child[] {
  return partsOf(whole).map(({ text, isMention }) =>
    isMention ? link(text.length === 64 ? shortId(text) : text, () => lookUp(text)) : text,
  );
}

export function list(texts: readonly string[], links: Links): HTMLElement {
  return h("ul", {}, ...texts.map((text) => h("li", {}, ...linked(text, links))));
}

/** Shows how much of its allowance a metric uses up. */
export function gauge({ used, isBroken }: NonNullable<ShownMetric["limit"]>): HTMLElement {
  const bar = h("span", { className: isBroken ? "failed" : "passed", style: `width: ${100 * used}%` });
  return h("span", { className: "gauge", role: "img", ariaLabel: `${Math.round(100 * used)} % of the allowance` }, bar);
}
