/* The parts of a page as plain HTML, which needs no script. `browser/dom.ts` builds the same parts in a browser. */

import { printable } from "../printable.ts";

/** A piece of HTML. All else that goes into a page is text, and is escaped. */
export class Html {
  readonly source: string;

  constructor(source: string) {
    this.source = source;
  }
}

/** Content of an element. `false`, `null` and `undefined` stand for nothing. */
export type Content = Html | string | number | false | null | undefined | readonly Content[];

/** Builds HTML from a template, and escapes the texts in it. Put quotes around each attribute's value. */
export function html(fixed: TemplateStringsArray, ...contents: readonly Content[]): Html {
  return new Html(fixed.map((part, i) => part + sourceOf(contents[i])).join(""));
}

function sourceOf(content: Content): string {
  if (content instanceof Html) return content.source;
  if (content === false || content === null || content === undefined) return "";
  if (typeof content === "object") return content.map(sourceOf).join("");
  return printable(String(content)).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}

/** A card of a page. */
export interface Section {
  readonly title: string;
  readonly content: Content;
  /** Set if it tells of something that went wrong. */
  readonly isBad?: boolean;
}

/** A metric of the first screen. */
export interface Tile {
  readonly name: string;
  readonly text: string;
  readonly detail?: string | undefined;
  readonly isBad?: boolean;
}

/** The parts of every page, from top to bottom. */
export interface Dashboard {
  readonly verdict: string;
  readonly title: string;
  /** The reason for the verdict. */
  readonly sentence: string;
  /** Says what was tested. */
  readonly description: readonly { readonly name: string; readonly text: string; readonly detail: string }[];
  readonly tiles: readonly Tile[];
  readonly sections: readonly Section[];
}

/** Lays a page out like the report of a run, with a link to each section. */
export function dashboard({ verdict, title, sentence, description, tiles, sections }: Dashboard): Html {
  const links = sections.map((one, i) => html`<a href="#part-${i}">${one.title}</a>`);
  const facts = description.map(
    ({ name, text, detail }) =>
      html`<div title="${text}; ${detail}"><dt>${name}</dt><dd>${text}</dd><dd class="dim">${detail}</dd></div>`,
  );
  const cards = sections.map(
    (one, i) =>
      html`<section id="part-${i}" class="card${one.isBad && " broken"}" aria-label="${one.title}"><h2>${one.title}</h2>${one.content}</section>\n`,
  );
  return html`<nav class="interactive"><div><a class="brand" href="#">nomos-run</a>${links}</div></nav>
<main>
<header><h1>${state(verdict)} ${title}</h1><p class="sentence" title="${sentence}">${sentence}</p>
<dl class="description" aria-label="What was tested">${facts}</dl></header>
<section class="tiles" aria-label="Key figures">${tiles.map(tile)}</section>
${cards}</main>`;
}

function tile({ name, text, detail, isBad }: Tile): Html {
  const more = detail !== undefined && html`<div class="dim" title="${detail}">${detail}</div>`;
  return html`<div class="card tile${isBad && " broken"}"><div class="dim">${name}</div><strong>${text}</strong>${more}</div>`;
}

/** Shows a state in the colour of the verdict that it resembles. */
export function state(word: string, verdict = word): Html {
  return html`<strong class="state ${verdict}">${word}</strong>`;
}

export function table(head: readonly string[], rows: readonly (readonly Content[])[]): Html {
  const top = head.map((name) => html`<th scope="col">${name}</th>`);
  const body = rows.map((row) => html`<tr>${row.map((cell) => html`<td>${cell}</td>`)}</tr>\n`);
  return html`<div class="scroll" tabindex="0"><table><thead><tr>${top}</tr></thead><tbody>${body}</tbody></table></div>`;
}

export function list(items: readonly Content[]): Content {
  return items.length > 0 && html`<ul>${items.map((item) => html`<li>${item}</li>`)}</ul>`;
}
