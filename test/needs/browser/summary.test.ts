import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { pathToFileURL } from "node:url";
import type { Page } from "playwright-core";
import { nomosRun, scratch } from "../../support/program.ts";
import { launch, open, part, rowsOf } from "./page.ts";

const MARKUP = '<img src=x onerror="alert(1)"></script>';
const SUITE = `import { scenario } from "nomos-run";
const small = (name) => scenario(name).topologyWith((t) => t.networkFull().validators(3)).withRunDuration("30s");
const reads = { name: "reads", metrics: ["readMs"], async start(ctx) {
  while (!ctx.signal.aborted) {
    const began = ctx.clock.now();
    await ctx.cluster.node("validator-1").client.info({ timeoutMs: 1000 }).catch(() => undefined);
    ctx.metric("readMs", ctx.clock.now() - began, ${JSON.stringify(MARKUP)});
    await ctx.clock.sleep(500, ctx.signal);
  }
} };
export const healthy = small("healthy").tag("@quick").build();
export const slow = small("slow reads").enableNodeControl().chaosWith((c) => c.pause({ at: "5s", for: "5s", targets: "validator-1" }))
  .withWorkload(reads).expectThreshold("max(reads.readMs) < 200ms").build();
export const rude = small("rude").tag("@quick")
  .withExpectation({ name: "own", judge: () => ({ outcome: "failed", summary: ${JSON.stringify(MARKUP)} }) }).build();
`;

const titlesOn = (page: Page) => page.locator(".entry:visible b").allInnerTexts();

test("a suite's page lists failures first, has durations and filters, and links to the chart of a failed metric", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "suite.scenario.ts"), SUITE);
  const { code, stderr } = await nomosRun(t, ["suite.scenario.ts", "--deployer", "sim", "--seed", "1"], { cwd });
  assert.equal(code, 1, stderr);
  const browser = await launch(t);
  const url = pathToFileURL(join(cwd, ".nomos-run/summary.html")).href;
  const { page, troubles } = await open(browser, url);
  assert.equal(await page.locator("h1").innerText(), "failed 2 failed, 1 passed");
  assert.deepEqual(await titlesOn(page), ["slow reads", "rude", "healthy"]);
  assert.equal(await page.locator(".entry", { hasText: "rude" }).locator(".glance").innerText(), `own: ${MARKUP}`);
  assert.equal(await page.locator("img").count(), 0);
  const rows = await rowsOf(page, "All runs");
  assert.deepEqual(
    rows.map(([verdict]) => verdict),
    ["failed", "failed", "passed"],
  );
  for (const row of rows) assert.match(row.at(-1) ?? "", /^[\d.]+m?s$|^\d+m/);

  const filter = page.getByLabel("Filter by text");
  await filter.fill("READMS slow");
  assert.deepEqual(await titlesOn(page), ["slow reads"]);
  await page.getByRole("radio", { name: "passed" }).check();
  assert.ok(await page.getByText("Nothing matches").isVisible());
  await filter.fill("");
  assert.deepEqual(await titlesOn(page), ["healthy"]);

  const blocked = await browser.newPage({ javaScriptEnabled: false });
  await blocked.goto(url);
  await blocked.getByRole("radio", { name: "@quick" }).check();
  assert.deepEqual(await titlesOn(blocked), ["rude", "healthy"]);
  assert.ok(await blocked.getByLabel("Filter by text").isHidden());

  await page.reload();
  await page.getByRole("link", { name: "report of seed 1" }).first().click();
  const chart = part(page, "Explaining chart");
  assert.equal(await chart.locator("figcaption").innerText(), "Samples of reads.readMs");
  assert.equal(await chart.locator(".limit.failed").innerText(), "max: limit 200ms");
  assert.equal(await chart.locator(".fault").innerText(), "pause validator-1");
  assert.equal((await chart.locator(".legend").innerText()).trim(), MARKUP);
  assert.match(await page.locator(".causes").innerText(), /while validator-1 was paused/);
  assert.deepEqual(
    troubles.filter((trouble) => !trouble.endsWith("/report.html")),
    [],
  );
});
