/** The list of tests on the summary page. Its filters are plain CSS, because CI servers often block scripts. */

import { countsAs, markedText, stateOf } from "../../scenario/suite/outcome.ts";
import type { Ended } from "../command-result.ts";
import { escapeHtml } from "../page/html.ts";
import { byState, rateText, TEST_STATES, type TestResult } from "./tests.ts";

const STYLE = `.tests fieldset { margin: 0; padding: 0; border: 0; min-width: 0 }
.tests legend { float: left; width: 4em; margin: 4px 0; padding: 0; color: var(--dim) }
.test { padding: 7px 0; border-top: 1px solid var(--line) }
.test > div { margin-left: 18px }
.test strong { margin-right: 6px }
.test summary .dim { margin-left: 8px }
.test p { margin: 8px 0 0 }
.tests fieldset:last-of-type { margin-bottom: 8px }`;

/** @param linkTo returns the HTML of a link to a run's report */
export function testsHtml(tests: readonly TestResult[], linkTo: (run: Ended, text: string) => string): string {
  if (tests.length === 0) return "";
  const states = byState(tests);
  const tags = [...new Set(tests.flatMap((test) => test.tags))].sort();
  // Classes are numbered, so that no text of the user's becomes CSS.
  const filters = [
    { name: "State", id: "s", choices: states.map(([state, { length }]) => `${length} ${state}`) },
    { name: "Tag", id: "t", choices: tags },
  ].filter(({ id, choices }) => choices.length > (id === "s" ? 1 : 0));
  const rules = filters.flatMap(({ id, choices }) =>
    choices.map((_, i) => `.tests:has(#${id}${i}:checked) .test:not(.${id}${i}) { display: none }`),
  );
  const fieldsets = filters.map(({ name, id, choices }) => {
    const radio = (more: string, text: string) =>
      `<label><input type="radio" name="${id}" ${more}> ${escapeHtml(text)}</label>`;
    const own = choices.map((text, i) => radio(`id="${id}${i}"`, text));
    return `<fieldset><legend>${name}</legend>${radio("checked", "all")}${own.join("")}</fieldset>`;
  });
  const items = states.flatMap(([, same], i) =>
    same.map((test) => testHtml(test, [`s${i}`, ...test.tags.map((tag) => `t${tags.indexOf(tag)}`)], linkTo)),
  );
  return `<style>${[STYLE, ...rules].join("\n")}</style><div class="tests">${[...fieldsets, ...items].join("\n")}</div>`;
}

function testHtml(test: TestResult, classes: readonly string[], linkTo: (run: Ended, text: string) => string): string {
  const { title, place, tags, state, runs, reason } = test;
  const facts = [place ?? [], tags, runs.length > 1 ? rateText(test) : [], reason ?? []].flat();
  const head = [
    `<strong class="${TEST_STATES[state]}">${state}</strong>`,
    escapeHtml(title),
    ...facts.map((fact) => `<span class="dim">${escapeHtml(fact)}</span>`),
  ];
  const isBad = (run: Ended) => countsAs(run) !== "passed";
  const body = runs
    .toSorted((a, b) => Number(isBad(b)) - Number(isBad(a)))
    .map((run, i) => {
      const text = `seed ${run.seed}: ${run.marked ? `${markedText(run.marked)}; ` : ""}${run.why}`;
      const command = i === 0 || isBad(run) ? `<pre>${escapeHtml(run.command)}</pre>` : "";
      return `<p>${linkTo(run, stateOf(run))} ${escapeHtml(text)}</p>${command}`;
    });
  // Many repeats of one failure would push the other tests off the screen.
  const open = runs.length === 1 && runs.some(isBad) ? " open" : "";
  const inner = body.length > 0 ? body.join("") : `<p>${escapeHtml(reason ?? "")}</p>`;
  return `<details class="test ${classes.join(" ")}"${open}><summary>${head.join(" ")}</summary><div>${inner}</div></details>`;
}
