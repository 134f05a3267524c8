import type { RunData } from "../page/data.ts";

/** Content of an element. Strings are never parsed as HTML. */
export type Child = Node | string;

/** A section of the page. It keeps the reader's input when newer data arrives. */
export interface View {
  readonly element: HTMLElement;
  show(run: RunData): void;
}

/** Actions that navigate from one section of the page to another. */
export interface Links {
  lookUp(id: string): void;
  /** Selects a moment on the time axis, and shows the logs of that moment. */
  jumpTo(t: number): void;
}

export function h<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  properties: Partial<HTMLElementTagNameMap[Tag]>,
  ...children: readonly Child[]
): HTMLElementTagNameMap[Tag] {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

export function section(title: string, ...children: readonly Child[]): HTMLElement {
  return h("section", { ariaLabel: title }, h("h2", {}, title), ...children);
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
  return h("strong", { className: word }, word);
}

export function link(text: string, onclick: () => void): HTMLElement {
  return h("button", { className: "link", onclick }, text);
}

export function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(3)}s`;
}

export function timeLink(t: number, { jumpTo }: Links): HTMLElement {
  return link(seconds(t), () => jumpTo(t));
}

/** Turns the ids, nodes and faults in a sentence into links to their histories. */
export function linked(text: string, { lookUp }: Links): readonly Child[] {
  const parts = text.split(/\b([\da-f]{64}|[\da-f]{10}|(?:validator|executor)-\d+|chaos \d+)\b/);
  return parts.map((part, i) => (i % 2 === 0 ? part : link(part, () => lookUp(part))));
}
