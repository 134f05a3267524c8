import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { pathToFileURL } from "node:url";
import { must } from "../../../lib/core/errors.ts";
import { waitFor } from "../../../lib/core/wait.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import type { EventOf, EventType } from "../../../lib/model/events/events.ts";
import { showMetric, valueText } from "../../../lib/report/metrics.ts";
import { latestRun, nomosRun, readEvents, scenario, scratch, start } from "../../support/program.ts";
import { launch, open, PATIENCE_MS, pageOf, part, rowsOf } from "./page.ts";

const seconds = (ms = Number.NaN) => `${(ms / 1_000).toFixed(3)}s`;

test("the HTML report of a chaos run works in a browser", async (t) => {
  const cwd = scratch(t);
  await nomosRun(t, [scenario("chaos"), "--deployer", "sim", "--seed", "page"], { cwd });
  const events = readEvents(latestRun(cwd));
  const all = <Type extends EventType>(type: Type) =>
    events.filter((event): event is EventOf<Type> => event.type === type);
  const closed = must(all("window.closed")[0], "the window's end");
  const views = all("chain.view").filter(({ seq }) => seq < closed.seq);
  const blocks = new Map(
    all("block.seen")
      .filter(({ seq }) => seq < closed.seq)
      .map((block) => [block.block, block]),
  );
  const chain: EventOf<"block.seen">[] = [];
  for (let block = blocks.get(views.at(-1)?.tip ?? ""); block; block = blocks.get(block.parent)) chain.push(block);
  const due = new Map(all("tx.submitted").map(({ tx, intended }) => [tx, intended]));
  const { page, troubles } = await open(await launch(t), pageOf(latestRun(cwd)));

  await t.test("the report shows the same values as the recorded events", async () => {
    assert.equal(await page.locator("h1").innerText(), "passed chaos");
    const metrics = all("expectation.judged").flatMap((one) =>
      [...Object.entries(one.figures), ...Object.entries(one.limits)].map(([id, value]) => showMetric(id, value, one)),
    );
    assert.deepEqual(
      await part(page, "Expectations").locator("dt, dd").allTextContents(),
      metrics.flatMap(({ name, text }) => [name, text]),
    );
    const latencies = chain
      .flatMap(({ txs, t: seen }) => txs.filter((tx) => due.has(tx)).map((tx) => seen - (due.get(tx) ?? 0)))
      .sort((a, b) => a - b);
    const at = (percent: number) =>
      valueText(Math.round(latencies[Math.ceil((percent * latencies.length) / 100) - 1] ?? 0), "ms");
    const distinct = (values: readonly unknown[]) => new Set(values).size;
    const blobs = chain.flatMap(({ messages }) => messages.flatMap(({ blob }) => blob ?? []));
    assert.deepEqual(await part(page, "Timeline").locator("figcaption").allInnerTexts(), [
      "Height of each node",
      "Time that each node was behind the network",
      `Transactions: ${due.size} offered, ${distinct(all("tx.accepted").map(({ tx }) => tx))} accepted, ${latencies.length} included`,
      "Time until each transaction was in a block",
      `Time until inclusion: p50 ${at(50)}, p95 ${at(95)}, p99 ${at(99)}, max ${at(100)}`,
      `Blobs: ${distinct(all("blob.submitted").map(({ n }) => n))} offered, ${distinct(all("blob.dispersed").map(({ n }) => n))} dispersed, ${distinct(blobs)} included`,
      "Distribution of inclusion latency",
    ]);
    assert.deepEqual(
      await rowsOf(page, "Stages"),
      all("stage.ended").map(({ stage, outcome, ms }) => [stage, outcome, seconds(ms)]),
    );
    const faults = all("fault.planned").map(({ fault, kind, target, at: intended }) => {
      const healed = all("fault.healed").find((event) => event.fault === fault);
      const started = all("fault.started").find((event) => event.fault === fault);
      return [fault, kind, target, seconds(intended), seconds(started?.t), seconds(healed?.t), "healed", healed?.seen];
    });
    assert.deepEqual(await rowsOf(page, "Faults"), faults);
    const nodes = await rowsOf(page, "Nodes");
    assert.equal(nodes.length, 5);
    for (const [name, , ...cells] of nodes) {
      const last = views.findLast(({ node }) => node === name);
      const made = [[...blocks.values()], chain].map((list) => list.filter(({ leader }) => leader === name).length);
      assert.deepEqual(cells.slice(0, 5).map(Number), [
        all("node.started").filter(({ node }) => node === name).length,
        last?.height,
        last?.libHeight,
        ...made,
      ]);
    }
    const first = all("window.opened")[0]?.slot ?? 0;
    const empty = closed.slot - first + 1 - chain.filter(({ slot }) => slot >= first && slot <= closed.slot).length;
    assert.equal(
      (await rowsOf(page, "Longest gaps")).reduce((sum, [, slots]) => sum + Number(slots), 0),
      empty,
    );
  });

  await t.test("every chart in the report has visible lines", async () => {
    // Axes are grey and bands are translucent, so only lines have solid colours.
    const coloured = await page.evaluate<number[]>(`[...document.querySelectorAll("canvas")].map((canvas) =>
      canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data
        .filter((red, i, all) => i % 4 === 0 && all[i + 3] > 150 && Math.abs(red - all[i + 1]) > 40).length)`);
    assert.deepEqual(
      coloured.map((pixels) => pixels > 500),
      Array(8).fill(true),
    );
  });

  await t.test("a user can look up an id, jump to its logs and filter them using only the keyboard", async () => {
    const tabTo = async (selector: string, key = "Tab") => {
      for (
        let presses = 0;
        !(await page.evaluate(`document.activeElement.matches(${JSON.stringify(selector)})`));
        presses++
      ) {
        assert.ok(presses < 100, `${selector} never got the focus`);
        await page.keyboard.press(key);
      }
    };
    const { tx, intended } = must(all("tx.submitted")[100], "a transaction");
    await tabTo('[aria-label="Look up"] input');
    await page.keyboard.type(tx.slice(0, 8));
    assert.equal(await part(page, "Look up").locator("h3").innerText(), `transaction ${tx}`);
    assert.deepEqual((await rowsOf(page, "Look up"))[0], [seconds(intended), "was due"]);
    await tabTo("td a");
    await page.keyboard.press("Enter");
    const timeOf = async (selector: string) => 1_000 * Number.parseFloat(await page.locator(selector).innerText());
    assert.ok(
      (await timeOf(".log div:has(+ [aria-current])")) < intended && intended < (await timeOf("[aria-current]")) + 1,
    );
    await tabTo("input", "Shift+Tab");
    await page.keyboard.type("PROPOSED");
    await tabTo("h2 + label select", "Shift+Tab");
    await page.keyboard.press("ArrowDown");
    const lines = await page.locator(".log div").allInnerTexts();
    assert.ok(lines.length > 5 && lines.every((line) => /^\S+ validator-0 .*proposed/.test(line)), lines.join("\n"));
  });

  await t.test("clicking in a chart selects that point in time", async () => {
    await page.locator(".u-over").first().click();
    assert.ok(Math.abs(Number(await page.locator("[type=range]").inputValue()) - closed.t / 2) < 1_000);
  });

  await t.test("the report fits narrow and wide screens in both light and dark mode", async () => {
    for (const [colorScheme, paper] of [
      ["dark", "rgb(15, 19, 24)"],
      ["light", "rgb(246, 247, 249)"],
    ] as const) {
      for (const width of [390, 1280]) {
        await page.emulateMedia({ colorScheme });
        await page.setViewportSize({ width, height: 800 });
        await page.reload();
        assert.deepEqual(
          await page.evaluate(
            "[document.documentElement.scrollWidth, getComputedStyle(document.body).backgroundColor]",
          ),
          [width, paper],
        );
      }
    }
  });

  await t.test("the report logs no errors and makes no network requests", () => assert.deepEqual(troubles, []));
});

const MARKUP = `</script><!--<img src=x onerror="throw 1">&amp;'`;

test("the report escapes HTML when it compares two runs side by side", async (t) => {
  const cwd = scratch(t);
  const source = `import { scenario } from "nomos-run";
const text = ${JSON.stringify(MARKUP)};
const judge = () => ({ outcome: "failed", summary: text, figures: { [text]: text }, limits: {}, findings: [text + "\\x1b"] });
export default scenario("texts").topologyWith((t) => t.validators(2)).withExpectation({ name: "mine", judge }).withRunDuration("20s").build();`;
  writeFileSync(join(cwd, "texts.scenario.ts"), source);
  const folders: string[] = [];
  for (const seed of [MARKUP, "plain"]) {
    await nomosRun(t, ["texts.scenario.ts", "--deployer", "sim", "--seed", seed], { cwd });
    folders.push(latestRun(cwd));
    writeFileSync(join(latestRun(cwd), "logs/validator-0.log"), `2026-01-01T00:00:00Z ${MARKUP}\n`);
  }
  const { stdout } = await nomosRun(t, ["report", ...folders], { cwd });
  const { page, troubles } = await open(await launch(t), pathToFileURL(stdout.trim()).href);
  assert.deepEqual(await page.locator("h1").allInnerTexts(), ["failed texts", "failed texts"]);
  assert.deepEqual(await rowsOf(page, "Differences between the plans"), [["seed", JSON.stringify(MARKUP), '"plain"']]);
  assert.equal(await part(page, "Why").locator("li").first().innerText(), `${MARKUP}\\x1b`);
  assert.ok((await page.locator(".log div").last().innerText()).endsWith(MARKUP));
  assert.deepEqual([await page.locator("img").count(), troubles], [0, []]);
});

test("the live report follows a run to its end and survives page reloads", async (t) => {
  const cwd = scratch(t);
  // The task blocks the run until the test has inspected the page, however slow the machine is.
  const source = `import { existsSync } from "node:fs";
import { scenario, task } from "nomos-run";
const hold = task("hold", { description: "Waits", timeout: "10m", run: async (ctx) => { while (!existsSync("go")) await ctx.clock.sleep(100); } });
export default scenario("live").setup(hold).topologyWith((t) => t.validators(2)).withRunDuration("20s").build();`;
  writeFileSync(join(cwd, "live.scenario.ts"), source);
  const { child, finished } = start(t, ["live.scenario.ts", "--deployer", "sim", "--seed", "live", "--ui"], { cwd });
  let said = "";
  child.stderr?.on("data", (text: string) => (said += text));
  const hear = (words: RegExp) =>
    waitFor({
      clock: systemClock,
      what: words.source,
      timeoutMs: PATIENCE_MS,
      intervalMs: 50,
      look: () => {
        const [value] = words.exec(said) ?? [];
        return value === undefined ? { done: false, seen: said } : { done: true, value };
      },
    });
  const url = await hear(/http:\/\/127\.0\.0\.1:\d+\/[\w-]{36}\//);
  assert.equal((await fetch(new URL("/", url))).status, 404);
  const { page, troubles } = await open(await launch(t), url);
  const shows = (name: string) => page.getByRole("heading", { name }).waitFor();
  await shows("running live");
  assert.equal(await page.locator(".sentence:has(progress)").innerText(), "stage tasks");
  await page.reload();
  await page.getByLabel("Id or name").fill("validator-1");
  writeFileSync(join(cwd, "go"), "");
  await shows("passed live");
  assert.equal(await page.locator("progress").count(), 0);
  assert.match(await part(page, "Look up").innerText(), /ended: SIGTERM/);
  await hear(/until Ctrl-C/);
  await page.reload();
  await shows("passed live");
  assert.deepEqual(troubles, []);
  child.kill("SIGINT");
  assert.equal((await finished).code, 0);
});
