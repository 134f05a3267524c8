import assert from "node:assert/strict";
import test from "node:test";
import { createComposeDeployer } from "../../../lib/deployers/compose/compose.ts";
import { usageOf } from "../../../lib/host/docker/containers/container-usage.ts";
import { standInPlan } from "../../process/deployers/stand-in/kind.ts";
import { openTransport, startOn } from "../../process/deployers/start-on.ts";
import { eventually } from "../../support/eventually.ts";
import { repeats } from "../../support/repeats.ts";

test("the compose backend reports a node's resource usage after every start, but not while it is stopped", async () => {
  await using run = await startOn(createComposeDeployer({ env: {}, openTransport }), standInPlan(1));
  const { cluster } = run;
  for (let start = 1; start <= repeats({ usual: 2, thorough: 4 }); start++) {
    await eventually("the memory of a running node", async () => {
      assert.ok(((await cluster.usage?.("validator-0"))?.privateBytes ?? 0) > 2 ** 20);
    });
    const ended = cluster.control.kill("validator-0").then(() => true);
    const looks = [];
    // Some of these requests arrive while the engine removes the container.
    for (let isOver = false; !isOver; isOver = await Promise.race([ended, Promise.resolve(false)])) {
      looks.push(await cluster.usage?.("validator-0"));
    }
    // A dying process releases its memory page by page, so accept any amount except 0, which a removed container
    // reports.
    for (const look of looks) if (look) assert.ok(look.cpuSeconds > 0 && look.privateBytes > 0, JSON.stringify(look));
    assert.equal(await cluster.usage?.("validator-0"), null);
    await cluster.control.start("validator-0");
    const usage = await cluster.usage?.("validator-0");
    assert.ok(usage && usage.cpuSeconds > 0 && usage.residentBytes >= usage.privateBytes);
  }
});

test("the compose backend reports no resource usage for an exited container, even if Docker returns partial stats", () => {
  const cpu_stats = { cpu_usage: { total_usage: 2e9 } };
  const first = { stats: { total_rss: 5, total_mapped_file: 1, rss: 4 } };
  const second = { stats: { anon: 7, file_mapped: 2 } };
  assert.deepEqual(usageOf({ cpu_stats, memory_stats: first }), { cpuSeconds: 2, residentBytes: 6, privateBytes: 5 });
  assert.deepEqual(usageOf({ cpu_stats, memory_stats: second }), { cpuSeconds: 2, residentBytes: 9, privateBytes: 7 });
  const ended = { cpu_usage: { total_usage: 0 } };
  for (const partial of [
    {},
    { cpu_stats },
    { cpu_stats, memory_stats: {} },
    { cpu_stats: ended, memory_stats: {} },
    { cpu_stats: {}, memory_stats: second },
    { cpu_stats: ended, memory_stats: { stats: { anon: 0 } } },
  ]) {
    assert.equal(usageOf(partial), null, JSON.stringify(partial));
  }
});
