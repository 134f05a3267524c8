import assert from "node:assert/strict";
import test from "node:test";
import { resources } from "../../../lib/expectations/resources.ts";
import { processUsage } from "../../../lib/host/processes/process-usage.ts";
import type { PlannedComponent } from "../../../lib/model/plan.ts";
import { optionsOf, planOf, Recording } from "../../support/recording.ts";

const MIB = 1024 ** 2;
const NONE = { maxCpuPercent: null, maxResidentMiB: null, maxPrivateMiB: null };
const plan = planOf({ validators: 2, executors: 0 });
const judge = (recording: Recording, limits: PlannedComponent["options"]) =>
  resources.judge(recording.evidence(), optionsOf(resources, { ...NONE, ...limits }));

/** validator-0 uses a tenth of a core and 100 MiB, validator-1 half a core and 200 MiB, and is restarted at 10 s. */
function recorded(nodes = ["validator-0", "validator-1"], peakMiB = (_t: number): number | null => 0): Recording {
  const recording = new Recording(plan).boot().block(1).opened(2, 1);
  for (let t = 4_000; t <= 20_000; t += 1_000) {
    for (const node of nodes) {
      const restarted = node === "validator-1" && t >= 10_000;
      const since = (restarted ? t - 10_000 : t) / 1_000;
      const [residentMiB, peak] = [node === "validator-0" ? 100 : 200, peakMiB(t)];
      recording.at(t, "node.usage", {
        node,
        start: restarted ? 2 : 1,
        cpuSeconds: since * (node === "validator-0" ? 0.1 : 0.5),
        residentBytes: residentMiB * MIB,
        ...(peak !== null && { peakBytes: Math.max(residentMiB, peak) * MIB }),
        privateBytes: 50 * MIB,
      });
    }
  }
  return recording.block(2, { slot: 11 }).closed(12, 2);
}

test("the resources check passes when nodes stay within their limits", () => {
  const judgement = judge(recorded(), { maxCpuPercent: 51, maxResidentMiB: 201, maxPrivateMiB: 51 });
  assert.equal(judgement.outcome, "passed", judgement.summary);
  assert.deepEqual(judgement.figures, { cpuPercent: 50, residentMiB: 200, privateMiB: 50 });
});

test("the resources check names the node that exceeds a limit, and its usage", () => {
  const judgement = judge(recorded(), { maxCpuPercent: 40, maxResidentMiB: 150 });
  assert.equal(judgement.outcome, "failed");
  assert.deepEqual(judgement.findings, [
    "validator-1 used 50.0 % of a core, at most 40 allowed",
    "validator-1 used 200.0 MiB resident, at most 150 allowed",
  ]);
});

test("a limit on memory doesn't pass if a peak between two samples may have broken it", () => {
  const outcomes = (peakMiB: (t: number) => number | null) =>
    [{ maxResidentMiB: 300 }, { maxPrivateMiB: 300 }].map(
      (limit) => judge(recorded(undefined, peakMiB), limit).outcome,
    );
  assert.deepEqual(
    outcomes((t) => (t < 15_000 ? 0 : 900)),
    ["failed", "inconclusive"],
  );
  assert.deepEqual(
    outcomes(() => 900),
    ["inconclusive", "inconclusive"],
    "the peak may lie before the window",
  );
  assert.deepEqual(
    outcomes(() => null),
    ["inconclusive", "inconclusive"],
    "the backend knows no peak",
  );
});

test("the resources check is inconclusive when a node was not measured", () => {
  const some = judge(recorded(["validator-0"]), { maxCpuPercent: 40 });
  assert.equal(some.outcome, "inconclusive");
  assert.match(some.summary, /^1 node was not measured: validator-1/);
  assert.match(judge(recorded([]), { maxCpuPercent: 40 }).summary, /the backend doesn't report/);
});

test("the resources check refuses options that set no limit", () => {
  assert.equal(resources.planning?.object?.(optionsOf(resources, NONE), plan, {} as never)[0]?.code, "NR-PLAN-VALUE");
});

test("the measured resource use matches what the process itself reports", () => {
  const before = process.cpuUsage();
  while (process.cpuUsage(before).user < 200_000);
  const cpuSeconds = () => {
    const { user, system } = process.cpuUsage();
    return (user + system) / 1e6;
  };
  const least = cpuSeconds();
  const usage = processUsage(process.pid);
  const most = cpuSeconds();
  // The kernel counts in hundredths of a second.
  assert.ok(usage && usage.cpuSeconds >= least - 0.1 && usage.cpuSeconds <= most + 0.1, `${usage?.cpuSeconds} s`);
  assert.ok(Math.abs((usage?.residentBytes ?? 0) / process.memoryUsage.rss() - 1) < 0.1);
  assert.ok((usage?.privateBytes ?? 0) > 0 && (usage?.privateBytes ?? 0) <= (usage?.residentBytes ?? 0));
  assert.ok(Math.abs((usage?.peakBytes ?? 0) / (1_024 * process.resourceUsage().maxRSS) - 1) < 0.1);
  assert.equal(processUsage(2 ** 22 + 1), null);
});
