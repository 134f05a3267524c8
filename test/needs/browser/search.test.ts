import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import type { Page } from "playwright-core";
import { eventually } from "../../support/eventually.ts";
import { THOROUGH } from "../../support/marks.ts";
import { EXECUTABLE, nomosRun, scratch, start } from "../../support/program.ts";
import { writeBuggy } from "../../support/search.ts";
import { launch, open, PATIENCE_MS, part } from "./page.ts";

const MARKUP = '<img src=x onerror="alert(1)"></script>';
const SMALL = '.withRunDuration("30s").exploreWith({ nodes: 3, faultCount: 0 })';
const ALONE = ["--seed", "1", "--jobs", "1"];

const pageIn = (cwd: string) => pathToFileURL(join(cwd, ".nomos-run/search.html")).href;
const lanesOf = async (page: Page) => (await page.locator(".lane .name").allInnerTexts()).filter(Boolean);

async function assertOnFirstScreen(page: Page, ...selectors: readonly string[]): Promise<void> {
  for (const selector of selectors) {
    const box = await page.locator(selector).last().boundingBox();
    assert.ok(box && box.y + box.height <= 800, `${selector} ends at ${box && box.y + box.height}`);
  }
}

test("a search's page opens with its finding, advice and what wasn't tested, and links to the shrunk run", async (t) => {
  const cwd = scratch(t);
  const calls = '.exploreWith({ nodes: 3, faults: ["pause"], faultCount: 3 })';
  const file = writeBuggy(cwd, { kind: "ban-peers-after-pause" }, 3, calls);
  const { code, stdout, stderr } = await nomosRun(t, ["explore", file, "--trials", "1", ...ALONE], { cwd });
  assert.equal(code, 1, stderr);
  assert.match(stdout, /^FAILED .*report latest --open +\(\.nomos-run\/search\.html\)$/ms);
  const { page, troubles } = await open(await launch(t), pageIn(cwd));
  assert.equal(await page.locator("h1").innerText(), "failed 1 finding in 1 trial");
  assert.match(await page.locator(".steps").innerText(), /^Start \d validators.*freeze validator/s);
  assert.match(await page.locator(".facts").innerText(), /fails 1 of 1 repeat · \d+ of \d+ with other seeds/);
  const advice = await part(page, "What to do next").innerText();
  assert.match(advice, /Repeat finding 1\.\s+nomos-run run bug\.failures\/.*Not tested\s+Real nodes/s);
  await assertOnFirstScreen(page, ".entry", ".next", ".gap", ".first");
  assert.deepEqual(await lanesOf(page), ["finding 1: 1"]);
  assert.deepEqual(troubles, []);
  await page.getByRole("link", { name: "smallest run" }).click();
  await page.locator(".fault", { hasText: "pause" }).first().waitFor();
  assert.match(await page.locator("h1").innerText(), /^failed/);
});

test("a search's page escapes the text of a custom check", async (t) => {
  const cwd = scratch(t);
  const source = `import { scenario } from "nomos-run";
export default scenario("rude").topologyWith((t) => t.validators(3))${SMALL}
  .withExpectation({ name: "own", judge: () => ({ outcome: "failed", summary: ${JSON.stringify(MARKUP)} }) }).build();`;
  writeFileSync(join(cwd, "rude.scenario.ts"), source);
  const args = ["explore", "rude.scenario.ts", "--trials", "1", "--shrink-budget", "0s"];
  const { code, stderr } = await nomosRun(t, args, { cwd });
  assert.equal(code, 1, stderr);
  const { page, troubles } = await open(await launch(t), pageIn(cwd));
  assert.ok((await page.locator(".entry").textContent())?.includes(MARKUP));
  assert.equal(await page.locator("img").count(), 0);
  assert.deepEqual(troubles, []);
});

test("the page of a passed search lists the themes and faults that it never tried, even without JavaScript", async (t) => {
  const cwd = scratch(t);
  const { code, stdout, stderr } = await nomosRun(t, ["explore", "--trials", "2", "--json", ...ALONE], { cwd });
  assert.equal(code, 0, stderr);
  const themes = Object.entries<number>(JSON.parse(stdout).themes);
  const never = themes.filter(([, trials]) => trials === 0).map(([name]) => name);
  const page = await (await launch(t)).newPage({ javaScriptEnabled: false, viewport: { width: 1280, height: 800 } });
  await page.goto(pageIn(cwd));
  assert.equal(await page.locator("h1").innerText(), "passed No finding in 2 trials");
  assert.match((await lanesOf(page)).join(), /^passed: 2,new coverage: \d+$/);
  assert.equal(await page.locator(".next").innerText(), `Search for longer. ${never.length} themes had no trial.`);
  assert.deepEqual(await page.locator(".grid tr:has(th + .never) th").allInnerTexts(), never);
  await assertOnFirstScreen(page, ".course", ".gap");
});

test("--ui shows a running search and serves its reports, and the search's page remains after an interruption", async (t) => {
  const cwd = scratch(t);
  const file = writeBuggy(cwd, { kind: "panic-in-task" }, 3, SMALL);
  const browser = await launch(t);
  const args = ["explore", file, "--budget", "1h", "--shrink-budget", "0s", "--jobs", "1", "--ui"];
  const { child, finished } = start(t, args, { cwd });
  let printed = "";
  child.stderr?.on("data", (text: string) => (printed += text));
  await eventually("the address", () => assert.match(printed, /watch the search at \S+\n/), PATIENCE_MS);
  const [url = ""] = /http:\S+/.exec(printed) ?? [];
  const { page, troubles } = await open(browser, url);
  const link = page.getByRole("link", { name: "report" });
  await page.locator(".entry .badge").click();
  const before = await page.locator("h1").innerText();
  assert.match(before, /^running 1 finding in/);
  await page.locator("h1", { hasNotText: before }).waitFor();
  assert.equal(await page.locator(".entry[open]").count(), 1, "an update keeps a finding open");
  assert.equal((await fetch(new URL((await link.getAttribute("href")) ?? "", url))).status, 200);
  for (const path of ["/", "search.html"]) assert.equal((await fetch(new URL(path, url))).status, 404);
  assert.deepEqual(troubles, []);
  child.kill("SIGKILL");
  await finished;
  await page.locator("h1", { hasText: "connection lost" }).waitFor();

  const calm = scratch(t);
  const other = start(t, ["explore", "--budget", "1h", "--jobs", "1"], { cwd: calm });
  await eventually("the first page", () => assert.ok(existsSync(join(calm, ".nomos-run/search.html"))), PATIENCE_MS);
  assert.match(readFileSync(join(calm, ".nomos-run/search.html"), "utf8"), /<title>running: /);
  other.child.kill("SIGINT");
  assert.equal((await other.finished).code, 130);
  await page.goto(pageIn(calm));
  assert.match(await page.locator("h1").innerText(), /^interrupted No finding in \d+ trials?$/);
});

/** Compares two builds of which only the new one has a second panic, and checks the page. */
async function assertComparison(t: TestContext, ...more: string[]): Promise<void> {
  const cwd = scratch(t);
  const panic = (place: string) => `printf "thread 'main' panicked at ${place}:\\n<b>in ${place}</b>\\n" >&2`;
  const build = (name: string, ...places: string[]) => {
    const script = `#!/bin/sh\nif [ "$1" = node ]; then ${places.map(panic).join("; ")}; fi\nexec "${EXECUTABLE}" "$@"\n`;
    writeFileSync(join(cwd, name), script, { mode: 0o755 });
  };
  build("old", "chain/src/apply.rs:7:1");
  build("mine", "chain/src/apply.rs:7:1", "wallet/src/notes.rs:90:5");
  const source = `import { scenario } from "nomos-run";
export default scenario("one").topologyWith((t) => t.validators(1).slotDuration("100ms").securityParam(4))
  .withRunDuration("2s").exploreWith({ nodes: 1, faultCount: 0 }).build();`;
  writeFileSync(join(cwd, "one.scenario.ts"), source);
  const flags = ["--node-bin", "./mine", "--against", "./old", "--trials", "1", "--shrink-budget", "0s", ...more];
  const { code, stdout, stderr } = await nomosRun(t, ["explore", "one.scenario.ts", ...flags], { cwd });
  assert.equal(code, 1, stdout + stderr);
  const { page, troubles } = await open(await launch(t), pageIn(cwd));
  assert.equal(await page.locator("h1").innerText(), "failed Comparison with ./old");
  const sides = async (place: string) => {
    const cells = await part(page, "Old and new").locator("tr", { hasText: place }).locator("td").allInnerTexts();
    return cells.toSpliced(1, 1);
  };
  assert.deepEqual(await sides("notes.rs"), ["new", "no", "yes"]);
  assert.deepEqual(await sides("apply.rs"), ["in both", "yes", "yes"]);
  assert.match(await page.locator(".entry summary").first().innerText(), /<b>in wallet.*new\s+private/s);
  assert.match(await page.locator(".notice").innerText(), /^Don't publish this page/);
  await assertOnFirstScreen(page, ".notice", ".entry:first-of-type", ".gap");
  assert.deepEqual(troubles, []);
}

// The second shard runs no trials and no upgrades, which saves time. The first run of each build already shows its
// panics.
test("a comparison's page shows both builds side by side, with the new finding first and marked as private", (t) =>
  assertComparison(t, "--shard", "2/2", "--jobs", "1"));

test("the page of a comparison that ran a trial and upgrades shows the new finding first", THOROUGH, (t) =>
  assertComparison(t, "--jobs", "2"),
);
