/* A list with filters. Those are plain CSS, as CI servers often block scripts. Only the text box needs a script. */

import { type Content, Html, html } from "./markup.ts";

/** An entry of the list, which opens to show its details. */
export interface Entry {
  readonly head: Content;
  readonly details: Content;
  readonly isOpen: boolean;
  /** The filter values under which the entry is shown, by filter name. */
  readonly choices: Readonly<Record<string, readonly string[]>>;
}

/** The page's script. It shows the text box, and hides the entries that lack one of the typed words. */
export const FILTER_SCRIPT = `for (const list of document.querySelectorAll(".filtered")) {
  const input = list.querySelector("input[type=search]");
  input.hidden = false;
  const entries = [...list.querySelectorAll(".entry")].map((entry) => [entry, entry.textContent.toLowerCase()]);
  const apply = () => {
    const words = input.value.toLowerCase().split(" ");
    for (const [entry, text] of entries) entry.hidden = !words.every((word) => text.includes(word));
    list.querySelector(".nothing").hidden = entries.some(([entry]) => entry.checkVisibility());
  };
  list.addEventListener("input", apply);
}`;

/**
 * Lists the entries below a filter for each name in their `choices`. A filter that would hide nothing is left out.
 * @param id tells the list from others on its page, and consists of letters
 */
export function filteredList(id: string, entries: readonly Entry[]): Html {
  const names = [...new Set(entries.flatMap(({ choices }) => Object.keys(choices)))];
  const filters = names
    .map((name, i) => {
      const groups = Map.groupBy(
        entries.flatMap(({ choices }) => choices[name] ?? []),
        (choice) => choice,
      );
      // Classes are numbered, so that no text of the user's becomes CSS.
      const choices = [...groups].map(([text, { length }], k) => ({ text, count: length, key: `${id}-${i}-${k}` }));
      return { name, group: `${id}-${i}`, choices };
    })
    .filter(({ choices }) => choices.some(({ count }) => count < entries.length));
  const rules = filters.flatMap(({ choices }) =>
    choices.map(({ key }) => `.filtered:has(#${key}:checked) .entry:not(.${key}) { display: none }`),
  );
  const fieldsets = filters.map(({ name, group, choices }) => {
    const own = choices.map(
      ({ text, count, key }) =>
        html`<label><input type="radio" name="${group}" id="${key}">${text} <span class="dim">${count}</span></label>`,
    );
    return html`<fieldset><legend>${name}</legend><label><input type="radio" name="${group}" checked>all</label>${own}</fieldset>`;
  });
  const items = entries.map(({ head, details, isOpen, choices }) => {
    const keys = filters.flatMap((filter) =>
      filter.choices.filter(({ text }) => choices[filter.name]?.includes(text)).map(({ key }) => key),
    );
    return html`<details class="entry ${keys.join(" ")}"${isOpen && " open"}><summary>${head}</summary><div>${details}</div></details>\n`;
  });
  return html`<style>${new Html(rules.join("\n"))}</style><div class="filtered">
<div class="filters interactive">${fieldsets}<input type="search" placeholder="Filter by text" aria-label="Filter by text" hidden></div>
${items}<p class="nothing dim" hidden>Nothing matches these filters.</p></div>`;
}
