import assert from "node:assert/strict";
import { test } from "node:test";
import { pairsOf } from "../../../../lib/search/generate/coverage.ts";
import { Mixes, NOTHING_COVERED } from "../../../../lib/search/generate/mixes.ts";
import type { Theme } from "../../../../lib/search/generate/themes/theme.ts";

const THEMES: readonly Theme[] = [
  { name: "epochs", about: "" },
  { name: "blend", about: "", buildsOn: ["epochs"] },
  { name: "idle", about: "", excludes: ["bursts"] },
  ...["bursts", "kills", "cuts", "disk"].map((name) => ({ name, about: "" })),
];
const NAMES = THEMES.map(({ name }) => name);
const ONCE = Object.fromEntries(NAMES.map((name) => [name, 1]));

function first(length: number, mixes: Mixes) {
  return Array.from({ length }, (_, i) => mixes.of(i + 1));
}

test("a search tries each theme once, then combines subsets of themes until it has tried every allowed pair", () => {
  const all = first(30, new Mixes(THEMES, "1", NOTHING_COVERED));
  assert.deepEqual(all.slice(0, 7), [["epochs"], ["epochs", "blend"], ...NAMES.slice(2).map((name) => [name])]);
  assert.ok(all.slice(7).every(({ length }) => length >= 2 && length < NAMES.length));
  const met = new Set(all.flatMap((mix) => pairsOf(mix)));
  assert.deepEqual(
    pairsOf(NAMES).filter((pair) => !met.has(pair)),
    ["bursts + idle"],
  );
});

test("search themes that are scheduled for the same first-round trial share it, and a theme that was already tried on this build is left out", () => {
  const places: Record<string, number> = { disk: 0, kills: 1, cuts: 1, blend: 2 };
  const themes = THEMES.map((one) => ({ ...one, ...(one.name in places && { openings: [places[one.name] ?? 0] }) }));
  const mixes = new Mixes(themes, "1", NOTHING_COVERED);
  assert.deepEqual([mixes.firstRound, mixes.of(1)], [[["disk"], ["kills", "cuts"], ["epochs", "blend"]], ["epochs"]]);
  assert.deepEqual(new Mixes(themes, "1", { ...NOTHING_COVERED, themes: { disk: 1, kills: 1 } }).firstRound[0], [
    "cuts",
  ]);
});

test("a later search skips those of a theme's scheduled opening trials that have already run on this build", () => {
  const places = { a: [0, 102], b: [0, 103], c: [1, 102] };
  const themes = Object.entries(places).map(([name, openings]) => ({ name, about: "", openings }));
  const fresh = new Mixes(themes, "1", NOTHING_COVERED);
  assert.deepEqual([...fresh.firstRound, ...first(2, fresh)], [["a", "b"], ["c"], ["a", "c"], ["b"]]);
  const later = new Mixes(themes, "1", { ...NOTHING_COVERED, themes: { a: 1, b: 2 } });
  assert.deepEqual([later.firstRound, later.of(1), later.isOpening], [[["c"]], ["a", "c"], false]);
});

test("a search theme with a low weight appears in fewer trials", () => {
  const themes = THEMES.map((theme) => (theme.name === "disk" ? { ...theme, share: 0.5 } : theme));
  const all = first(200, new Mixes(themes, "1", { ...NOTHING_COVERED, themes: ONCE })).flat();
  const times = (name: string) => all.filter((one) => one === name).length;
  assert.ok(times("disk") > 10 && times("disk") < times("cuts") * 0.75, `${times("disk")} of ${times("cuts")}`);
});

test("a search trial gets the same themes even if its shard skips other trials", () => {
  assert.deepEqual(
    new Mixes(THEMES, "1", NOTHING_COVERED).of(20),
    first(20, new Mixes(THEMES, "1", NOTHING_COVERED))[19],
  );
});

test("a later search begins with the themes and pairs that earlier ones missed", () => {
  const pairs = Object.fromEntries(pairsOf(NAMES).map((pair) => [pair, pair === "cuts + kills" ? 0 : 50]));
  const [single, ...mixes] = first(4, new Mixes(THEMES, "1", { themes: { ...ONCE, disk: 0 }, repeats: {}, pairs }));
  assert.deepEqual(single, ["disk"]);
  assert.ok(mixes.some((mix) => mix.includes("cuts") && mix.includes("kills")));
});

test("a search picks a theme less often if it keeps hitting an already known bug, but still includes it for themes that depend on it", () => {
  const mixes = new Mixes(THEMES, "1", { ...NOTHING_COVERED, themes: ONCE });
  for (let i = 0; i < 30; i++) mixes.note(["kills", "epochs"], true);
  const all = first(200, mixes);
  const having = (name: string) => all.filter((mix) => mix.includes(name));
  assert.ok(having("kills").length < having("cuts").length / 4);
  assert.ok(having("blend").length > 10);
  assert.ok(having("blend").every((mix) => mix.includes("epochs")));
});

test("a search stops choosing a theme that the build turned out not to support", () => {
  const [lacked = ""] = NAMES;
  const mixes = new Mixes(THEMES, "1", NOTHING_COVERED);
  mixes.leaveOut([lacked]);
  const chosen = new Set(Array.from({ length: 30 }, (_, i) => mixes.of(i + 1)).flat());
  assert.deepEqual([chosen.has(lacked), chosen.size > 0], [false, true]);
});
