import assert from "node:assert/strict";
import { statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import type { Locator, Page } from "playwright-core";
import { must } from "../../../lib/core/errors.ts";
import { ask } from "../../support/ask.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";
import { drawingMs } from "./drawing-time.ts";
import { launch, open, pageOf, part, rowsOf } from "./page.ts";

const LOAD = `.topologyWith((t) => t.networkStar().validators(4).securityParam(16)).wallets(40).transactionsWith((txs) => txs.rate(4))`;
const OUTAGE = `${LOAD}.enableNodeControl().chaosWith((c) => c.kill({ at: "10s", for: "14s", targets: "validator-0" }))
  .expect("transaction-inclusion", { p90: "5s" }).withRunDuration("70s")`;
const HEALTHY = `${LOAD}.expect("transaction-inclusion", { p50: "5s" }).withRunDuration("40s")`;
const STALLED = `.topologyWith((t) => t.networkStar().validators(100).nodeConfigPatch(57, { misbehave: { kind: "stall", fromSlot: 3 } }))
  .steps(async ({ nodes, expect, step }) => {
    await step("begin", () => expect(nodes).toReachHeight(1));
    await expect(nodes).toReachHeight(5, { within: "16s" });
  })`;
const ASSERTING = `.topologyWith((t) => t.validators(2)).withRunDuration("20s").withWorkload({ name: "count", async start(ctx) {
  await ctx.clock.sleep(6000, ctx.signal);
  assert.deepEqual({ nodes: 2 }, { nodes: 3 }); } })`;

/** Simulates a scenario, and returns its run folder. @param calls the calls on the scenario builder */
async function simulated(t: TestContext, calls: string, ...flags: string[]): Promise<string> {
  const cwd = scratch(t);
  const imports = 'import assert from "node:assert/strict"; import { scenario } from "nomos-run";';
  writeFileSync(join(cwd, "shown.scenario.ts"), `${imports}\nexport default scenario("shown")${calls}.build();`);
  const { stderr } = await nomosRun(t, ["shown.scenario.ts", "--deployer", "sim", "--seed", "1", ...flags], { cwd });
  assert.doesNotMatch(stderr, /NR-PLAN/);
  return latestRun(cwd);
}

async function boxOf(locator: Locator) {
  return must(await locator.boundingBox(), `the box of ${String(locator)}`);
}

/**
 * Asserts that the verdict, the description, the key metrics and the chart that explains the verdict are visible
 * without scrolling.
 */
async function assertFirstScreen(page: Page, verdict: string): Promise<void> {
  assert.equal(await page.locator("h1").innerText(), `${verdict} shown`);
  const description = page.getByLabel("What was tested");
  assert.deepEqual(await description.locator("dt").allTextContents(), ["Nodes", "Software", "Load", "Faults", "When"]);
  const chart = part(page, "Explaining chart");
  const parts = ["h1", ".sentence", "aside"].map((selector) => page.locator(selector));
  for (const locator of [...parts, description, part(page, "Key figures"), chart, chart.locator("canvas")]) {
    const { x, y, width, height } = await boxOf(locator);
    assert.ok(
      x >= 0 && y >= 0 && height > 0 && x + width <= 1280 && y + height <= 800,
      `${String(locator)} ends at ${y + height}`,
    );
  }
  assert.ok((await boxOf(chart.locator("canvas"))).height >= 150);
  assert.ok((await page.locator(".tile").count()) >= 4);
  assert.equal(await page.evaluate("scrollY"), 0);
  const words = await page.locator("header, .tiles, .explanation > section").allInnerTexts();
  assert.doesNotMatch(words.join("\n"), /[a-z][A-Z]|[\da-f]{13}/);
}

/** Returns the time at which the logs are open, in ms. */
async function logMoment(page: Page): Promise<number> {
  const [line, log] = [await boxOf(page.locator(".log [aria-current]")), await boxOf(page.locator(".log"))];
  assert.ok(line.y >= log.y && line.y < log.y + log.height, "the line is scrolled out of view");
  return 1_000 * Number.parseFloat(await page.locator(".log [aria-current]").innerText());
}

test("the report's first screen explains a run", async (t) => {
  const browser = await launch(t);
  const show = async (own: TestContext, url: string) => {
    const { page, troubles } = await open(browser, url);
    own.after(async () => {
      await page.close();
      assert.deepEqual(troubles, []);
    });
    return page;
  };

  await t.test("a failed run's report shows the broken limit, the fault and the node that was down", async (own) => {
    const folder = await simulated(own, OUTAGE);
    const page = await show(own, pageOf(folder));
    await assertFirstScreen(page, "failed");
    assert.match(await page.locator(".sentence").innerText(), /p90 latency was [\d.]+s, limit 5s/);
    assert.match(
      await page.locator(".description").innerText(),
      /4 validators[^]*embedded[^]*1\.1\.0[^]*4 tx\/block[^]*kill/,
    );
    assert.match(await page.locator(".tile.broken").innerText(), /^p90 latency\n[\d.]+s\nlimit 5s$/);
    assert.match(await page.locator(".cause").first().innerText(), /^\d+\nwhile validator-0 was down/);

    const chart = part(page, "Explaining chart");
    const events = readEvents(folder);
    const timeOf = (type: string) =>
      must(
        events.find((event) => event.type === type),
        type,
      ).t;
    const plot = await boxOf(chart.locator(".u-over"));
    const startedAt = plot.x + (plot.width * timeOf("fault.started")) / timeOf("window.closed");
    for (const mark of [chart.getByText("kill validator-0"), chart.locator(".bar.is-ended")])
      assert.ok(Math.abs((await boxOf(mark)).x - startedAt) < 2, `${String(mark)} is not where the fault began`);
    assert.equal(await chart.locator(".limit.failed").innerText(), "p90 latency: limit 5s");
    const slowest = readReport(folder).expectations.flatMap(({ figures }) => figures["inclusionMaxMs"] ?? []);
    const above = (plot.y + plot.height - (await boxOf(chart.locator(".limit"))).y) / plot.height;
    // The axis has 12 % of room above the slowest transaction.
    assert.ok(Math.abs(above - 5_000 / (1.12 * Number(slowest[0]))) < 0.02, `the limit is at ${above} of the height`);

    assert.equal((await rowsOf(page, "Nodes"))[0]?.[0], "validator-0 cause");
    const moment = await logMoment(page);
    assert.ok(moment >= timeOf("fault.started") - 1 && moment <= timeOf("fault.healed"), `the logs are at ${moment}`);
    await page.locator("nav").getByText("Logs").click();
    assert.ok((await boxOf(part(page, "Logs"))).y < 100);
  });

  await t.test("a passed run's report shows its limit, and a comparison shows changes in per cent", async (own) => {
    const [before, after] = [
      await simulated(own, HEALTHY),
      await simulated(own, HEALTHY, "--set", "consensus.slotMs=3000"),
    ];
    const page = await show(own, pageOf(before));
    await assertFirstScreen(page, "passed");
    assert.equal(await part(page, "Explaining chart").locator(".limit").innerText(), "p50 latency: limit 5s");
    assert.equal(await page.locator(".limit.failed, .tile.broken, .culprit").count(), 0);

    const both = await show(
      own,
      pathToFileURL((await ask(["report", before, after], { cwd: before })).stdout.trim()).href,
    );
    const [a = 0, b = 0] = [before, after].flatMap((folder) =>
      readReport(folder)
        .expectations.flatMap(({ figures }) => figures["inclusionP50Ms"] ?? [])
        .map(Number),
    );
    const tile = both.locator(".tile", { hasText: "p50 latency" }).locator("strong.failed");
    assert.equal(await tile.innerText(), `+${Math.round((100 * (b - a)) / a)} %`);
    assert.deepEqual(await part(both, "Both runs").locator(".u-legend").allTextContents(), ["AB", "AB", "AB", "AB"]);
    // Both runs' charts share their axes, so the same limit is at the same height, and the shorter run has shorter
    // bars.
    const limits = await part(both, "Timeline").locator(".limit").all();
    const [left, right] = await Promise.all(limits.map((limit) => limit.getAttribute("style")));
    assert.equal(must(left, "a limit"), right);
    const lanes = await both.locator(".lane:first-child .bar.is-up").all();
    const [shorter, longer] = await Promise.all(lanes.map(boxOf));
    assert.ok(must(shorter, "a lane").width < must(longer, "a lane").width - 10);
  });

  await t.test("the report of an inconclusive run says what is missing", async (own) => {
    const page = await show(own, pageOf(await simulated(own, HEALTHY.replace("p50", "p99"))));
    await assertFirstScreen(page, "inconclusive");
    assert.match(await page.locator(".sentence").innerText(), /too few transactions/);
    assert.match(await page.locator(".causes").innerText(), /p99 .* of \d+ samples/);
  });

  await t.test("the report of a run of 100 nodes shows its failed step and the node that was behind", async (own) => {
    const folder = await simulated(own, STALLED);
    const page = await show(own, pageOf(folder));
    await assertFirstScreen(page, "failed");
    const chart = part(page, "Explaining chart");
    assert.equal(await chart.locator(".nodes .lane:has(.is-behind)").first().innerText(), "validator-57");
    assert.match(await chart.locator(".step.failed").innerText(), /reach height 5/);
    assert.equal(await part(page, "Timeline").locator(".nodes .lane").count(), 100);
    assert.equal((await rowsOf(page, "Nodes"))[0]?.[0], "validator-57 cause");
    assert.match(
      await page.locator("aside").innerText(),
      /last seen\svalidator-57 is at height \d[^]*shown\.scenario\.ts:5\n/,
    );

    const steps = await rowsOf(page, "Steps");
    assert.deepEqual(
      steps.map(([outcome, , , , , source]) => [outcome, source]),
      [
        ["passed", "shown.scenario.ts:4"],
        ["passed", "shown.scenario.ts:4"],
        ["failed", "shown.scenario.ts:5"],
      ],
    );
    const [, failure = "", , duration] = steps[2] ?? [];
    assert.match(
      failure,
      /validator-57 is at height[^]*await expect\(nodes\)\.toReachHeight\(5, \{ within: "16s" \}\);/,
    );
    assert.equal(duration, "16s");

    assert.ok(statSync(join(folder, "report.html")).size < 2_000_000);
    const ms = await drawingMs(browser, pageOf(folder));
    assert.ok(ms < 3_000, `drawing took ${ms} ms of CPU time`);
  });

  await t.test("the report shows a failed assertion's diff and line, and opens the logs at its time", async (own) => {
    const folder = await simulated(own, ASSERTING);
    const page = await show(own, pageOf(folder));
    assert.match(
      await page.locator("aside").innerText(),
      /\+ +nodes: 2\n- +nodes: 3[^]*shown\.scenario\.ts:4\nassert\.deepEqual/,
    );
    assert.equal(await page.locator(".mark.failed").innerText(), "workload count");
    const ended = must(
      readEvents(folder).find(({ type }) => type === "workload.ended"),
      "the workload's end",
    );
    assert.ok(Math.abs((await logMoment(page)) - ended.t) < 2_000);
  });

  await t.test("the report names a node with a wrong clock, with its blocks and its peers' log lines", async (own) => {
    const calls = `.topologyWith((t) => t.networkFull().validators(3).nodeConfigPatch(1, { clockOffsetMs: 7000 }))
      .expectFairShare().withRunDuration("120s")`;
    const page = await show(own, pageOf(await simulated(own, calls)));
    assert.equal(await page.locator("figcaption").first().innerText(), "Blocks of each node that reached the chain");
    assert.match(await page.locator(".causes").innerText(), /warning about validator-1: .*in the future/);
  });

  for (const run of ["5ceec8b/local-chaos", "5ceec8b/sim-fail", "d27e257/sim-additions"]) {
    await t.test(`the report shows all of the run ${run}, which an older release recorded`, async (own) => {
      const [cwd, folder] = [scratch(own), join(import.meta.dirname, "../../batch/released", run)];
      await ask(["report", folder, "--to", "report.html"], { cwd });
      const page = await show(own, pageOf(cwd));
      const { verdict, name, expectations } = readReport(folder);
      assert.equal(await page.locator("h1").innerText(), `${verdict} ${name}`);
      assert.equal(await page.locator(".expectation").count(), expectations.length);
      assert.equal(await part(page, "Explaining chart").locator("canvas").count(), 1);
      assert.match(await part(page, "This run").innerText(), /Seed/);
      assert.doesNotMatch(await page.locator("main").innerText(), /undefined|NaN|\[object/);
    });
  }
});
