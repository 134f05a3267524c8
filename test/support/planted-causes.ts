import assert from "node:assert/strict";
import type { Duration } from "../../lib/core/duration.ts";
import { type Random, randomStream } from "../../lib/core/random.ts";
import { runCulprits } from "../../lib/expectations/diagnosis/culprits.ts";
import { foldHistory } from "../../lib/expectations/diagnosis/fold-history.ts";
import { VICTIMS } from "../../lib/expectations/diagnosis/victims.ts";
import { scenario } from "../../lib/index.ts";
import { evidenceOf } from "../../lib/runner/record/recheck.ts";
import { registryOf, simulate } from "./simulate.ts";

type Builder = ReturnType<typeof scenario>;
type Chaos = Parameters<Parameters<Builder["chaosWith"]>[0]>[0];
type Add = (chaos: Chaos, at: Duration, targets: string) => Chaos;

/** A fault that slows transactions down, or the configuration of a broken node. */
type Planted = { readonly fault: Add } | { readonly patch: (fromSlot: number) => object };

export const CAUSES: Readonly<Record<string, Planted>> = {
  kill: { fault: (c, at) => c.kill({ at, for: "16s", targets: "validator-0" }) },
  pause: { fault: (c, at) => c.pause({ at, for: "16s", targets: "validator-0" }) },
  partition: { fault: (c, at, targets) => c.partition({ at, for: "20s", targets }) },
  loss: { fault: (c, at, targets) => c.loss({ at, for: "24s", loss: 0.9, targets }) },
  "clock-offset": { fault: (c, at, targets) => c.clockOffset({ at, for: "20s", offset: "8s", targets }) },
  stall: { patch: (fromSlot) => ({ misbehave: { kind: "stall", fromSlot } }) },
  "withhold-blocks": { patch: (fromSlot) => ({ misbehave: { kind: "withhold-blocks", fromSlot } }) },
  "drop-transactions": { patch: (fromSlot) => ({ misbehave: { kind: "drop-transactions", fromSlot } }) },
  "wrong clock": { patch: () => ({ clockOffsetMs: 6_000 }) },
};

/** Nearly harmless faults. The link faults among them may hit the same node as the planted cause, at the same time. */
const DECOYS: Readonly<Record<string, Add>> = {
  delay: (c, at, targets) => c.delay({ at, for: "40s", delay: "40ms", targets }),
  "slight loss": (c, at, targets) => c.loss({ at, for: "30s", loss: 0.005, targets }),
  restart: (c, at, targets) => c.restart({ at, targets }),
  "short pause": (c, at, targets) => c.pause({ at, for: "1s", targets }),
};

/** Draws the network, the times, the nodes and one or two decoys around a cause. */
function draw(cause: string, planted: Planted, random: Random) {
  // A killed or paused node slows the others down only if it is the hub of a star.
  const hitsHub = cause === "kill" || cause === "pause";
  const isStar = hitsHub || random.int(0, 1) === 0;
  const size = random.int(4, 6);
  const index = hitsHub ? 0 : random.int(1, size - 1);
  const node = `validator-${index}`;
  const leaves = Array.from({ length: size - 1 }, (_, i) => `validator-${i + 1}`);
  const at = random.int(25, 45);
  const decoys = [random.pick(["delay", "slight loss"]), random.pick(["restart", "short pause"])];
  const written = scenario("planted")
    .topologyWith((t) => {
      (isStar ? t.networkStar() : t.networkFull()).validators(size).securityParam(20);
      return "patch" in planted ? t.nodeConfigPatch(index, planted.patch(random.int(5, 20)) as never) : t;
    })
    .wallets(60)
    .transactionsWith((txs) => txs.rate(4))
    .enableNodeControl()
    .chaosWith((c) => {
      if ("fault" in planted) planted.fault(c, `${at}s`, node);
      const [onLinks = "", onProcess = ""] = decoys;
      DECOYS[onLinks]?.(c, `${random.int(5, 45)}s`, random.pick([node, random.pick(leaves)]));
      const other = random.pick(leaves.filter((name) => name !== node));
      if (random.int(0, 2) > 0) DECOYS[onProcess]?.(c, `${random.pick([8, 14, 78, 84])}s`, other);
      return c;
    })
    .expectConsensusLiveness()
    .expect("transaction-inclusion", random.pick([{ p90: "4s" }, { p95: "4.5s" }, { p99: "6s" }] as const))
    .withRunDuration("100s");
  return { written, node, at };
}

/**
 * Simulates a run with a planted cause and decoys. Asserts that no fault is blamed for a time outside its events.
 * Returns null if the cause did too little harm to make the run fail.
 */
export async function plant(
  cause: string,
  seed: string,
): Promise<{ readonly isRight: boolean; readonly named: string } | null> {
  const planted = CAUSES[cause];
  assert.ok(planted, cause);
  const { written, node, at } = draw(cause, planted, randomStream(seed, "planted"));
  const { plan, report, events } = await simulate(written.build(), { seed });
  const history = foldHistory(evidenceOf(plan, events, registryOf([])));
  for (const { fault, at: t, subject } of Object.values(VICTIMS).flatMap((find) => find(history, 0))) {
    if (fault === null) continue;
    const timeOf = (type: string) =>
      events.find((event) => event.type === type && "fault" in event && event.fault === fault)?.t;
    const isInForce = t >= (timeOf("fault.started") ?? Number.NaN) && t <= (timeOf("fault.healed") ?? history.end);
    assert.ok(isInForce, `${cause}, seed ${seed}: ${fault} is blamed for ${subject} at ${t} ms`);
  }
  if (report.verdict !== "failed") return null;
  const [first] = runCulprits(report.expectations, history);
  const opened = events.find((event) => event.type === "stage.started" && event.stage === "drive")?.t ?? 0;
  const fault = history.faults.find(
    ({ kind, intended }) => kind === cause && Math.abs(intended - opened - 1_000 * at) < 500,
  );
  const isRight = first?.node === node && first.fault === ("fault" in planted ? fault?.name : null);
  const findings = report.expectations.flatMap(({ outcome, findings: all }) =>
    outcome === "failed" ? all.slice(0, 1) : [],
  );
  return {
    isRight,
    named: `${cause} of ${node}, seed ${seed}: ${first?.fault ?? first?.node ?? first?.cause} (${findings.join("; ")})`,
  };
}
