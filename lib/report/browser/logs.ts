import { few } from "../../expectations/diagnosis/words.ts";
import type { RunData } from "../page/data.ts";
import { h, note, seconds, section, type View } from "./dom.ts";

/** Number of log lines that are rendered at a time. */
const PAGE = 200;
const LEVELS: Readonly<Record<string, RegExp>> = {
  all: /^/,
  "warnings and errors": /\b(warn(ing)?|error|fatal|panic(ked)?)\b/i,
  errors: /\b(error|fatal|panic(ked)?)\b/i,
};

function toneOf(text: string): string {
  if (LEVELS["errors"]?.test(text)) return "failed";
  return LEVELS["warnings and errors"]?.test(text) ? "inconclusive" : "";
}

export function logsView(): View & { select(t: number): void; focus(): void } {
  let run: RunData;
  let moment: number | null = null;
  let lines: RunData["logs"] = [];
  let first = 0;
  const node = h("select", { onchange: filter });
  const level = h("select", { onchange: filter }, ...Object.keys(LEVELS).map((name) => new Option(name)));
  const words = h("input", { type: "search", oninput: filter });
  const box = h("div", { className: "log", role: "log", ariaLive: "off", ariaLabel: "Lines", tabIndex: 0 });
  const status = note("");
  const element = section(
    "Logs",
    h("label", {}, "Node ", node),
    h("label", {}, "Level ", level),
    h("label", {}, "Text ", words),
    h("button", { onclick: () => draw(first - PAGE) }, "Earlier"),
    " ",
    h("button", { onclick: () => draw(first + PAGE) }, "Later"),
    box,
    status,
  );
  element.classList.add("interactive");

  /** Returns the index of the first line at or after the selected time, or else of the last line. */
  function current(): number {
    const found = lines.findIndex(([t]) => moment !== null && t >= Math.floor(moment));
    return found < 0 ? lines.length - 1 : found;
  }

  function filter(): void {
    const [name, wanted, pattern] = [node.value, words.value.toLowerCase(), LEVELS[level.value]];
    lines = run.logs.filter(
      ([, own, text]) =>
        (name === "" || own === name) && pattern?.test(text) && (wanted === "" || text.toLowerCase().includes(wanted)),
    );
    draw(current() - PAGE / 2);
  }

  function draw(from: number): void {
    first = Math.max(0, Math.min(from, lines.length - PAGE));
    const rows = lines
      .slice(first, first + PAGE)
      .map(([t, name, text]) =>
        h("div", { className: toneOf(text) }, h("span", { className: "dim" }, `${seconds(t)} ${name} `), text),
      );
    box.replaceChildren(...rows);
    const row = rows[current() - first];
    if (row && moment !== null) row.ariaCurrent = "time";
    box.scrollTop = row ? row.offsetTop - box.clientHeight / 2 : 0;
    const shortened =
      run.shortenedLogs.length === 0
        ? ""
        : ` This page has only the newest lines of ${few(run.shortenedLogs)}; nomos-run logs shows all of them.`;
    status.textContent =
      (rows.length === 0 ? "No lines match." : `Lines ${first + 1} to ${first + rows.length} of ${lines.length}.`) +
      shortened;
  }

  return {
    element,
    show(next) {
      run = next;
      const names = [...run.history.nodes, ...(run.history.services ?? [])].map(({ name }) => name);
      if (node.length !== names.length + 1)
        node.replaceChildren(new Option("all", ""), ...names.map((name) => new Option(name)));
      filter();
    },
    select(t) {
      moment = t;
      draw(current() - PAGE / 2);
    },
    focus: () => box.focus(),
  };
}
