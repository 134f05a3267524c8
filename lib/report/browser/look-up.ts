import { lookUp } from "../../expectations/diagnosis/lives.ts";
import type { RunData } from "../page/data.ts";
import { txOf } from "../page/tx-rows.ts";
import { h, type Links, linked, note, section, table, timeLink, type View } from "./dom.ts";

/** Creates the search section, which shows the same histories as `nomos-run why`. */
export function lookUpView(links: Links): View & Pick<Links, "lookUp"> {
  let run: RunData;
  const input = h("input", {
    type: "search",
    size: 40,
    placeholder: "27479a06, validator-0, chaos 1, slot 30",
    oninput: draw,
  });
  const found = h("div", { ariaLive: "polite" });
  const element = section("Look up", h("label", {}, "Id or name ", input), found);
  element.classList.add("interactive");

  function draw(): void {
    const lives =
      input.value === "" ? [] : lookUp(input.value, { ...run.history, transactions: run.transactions.map(txOf) });
    found.replaceChildren(
      ...lives.flatMap(({ kind, id, fate, steps }) => [
        h("h3", {}, `${kind} ${id}`),
        h("p", {}, ...linked(fate, links)),
        table(
          ["Time", "Step"],
          steps.map(({ t, text }) => [timeLink(t, links), h("span", {}, ...linked(text, links))]),
        ),
      ]),
    );
    if (lives.length > 0 || input.value === "") return;
    const omitted = ` This page omits the ${run.omittedTransactions} fastest transactions; use nomos-run why to look them up.`;
    found.append(note(`Nothing has this name or id.${run.omittedTransactions > 0 ? omitted : ""}`));
  }

  return {
    element,
    show(next) {
      run = next;
      draw();
    },
    lookUp(id) {
      input.value = id;
      draw();
      input.focus();
      element.scrollIntoView();
    },
  };
}
