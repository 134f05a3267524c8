import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import test from "node:test";
import { must } from "../../lib/core/errors.ts";
import { resources } from "../../lib/expectations/resources.ts";
import { scenario } from "../../lib/scenario/builder/scenario.ts";
import { runLocally } from "../support/local-cluster.ts";
import { componentOf, optionsOf } from "../support/recording.ts";

const MIB = 1024 ** 2;

/** Sends requests whose bodies never end, so that the node must keep 160 MiB of them. */
function hog(host: string, port: number): { end(): void } {
  const MIB_EACH = 8;
  const sockets = Array.from({ length: 20 }, () => {
    const socket = connect(port, host);
    socket.on("error", () => undefined); // The node may hang up; only its memory matters.
    socket.write(`POST /mempool/add/tx HTTP/1.1\r\nhost: x\r\ncontent-type: application/json\r\n`);
    socket.write(`content-length: ${9 * MIB}\r\n\r\n`);
    socket.write(Buffer.alloc(MIB_EACH * MIB, " "));
    return socket;
  });
  return { end: () => sockets.forEach((socket) => void socket.destroy()) };
}

test("a run names only the node that uses too much memory, and checks the logs for patterns", async () => {
  const resident = new Map<string, number>();
  const written = scenario("measured")
    .topologyWith((t) => t.networkStar().validators(2).securityParam(3))
    .withWorkload({
      name: "hog",
      async start(ctx) {
        const [, second] = ctx.cluster.running();
        const { host, apiPort } = must(second, "the second node").bound;
        const held = hog(host, apiPort);
        try {
          while (!ctx.signal.aborted) {
            for (const { planned, handle } of ctx.cluster.running()) {
              const status = readFileSync(`/proc/${/\d+/.exec(handle)?.[0]}/status`, "utf8");
              const mib = Number(/VmRSS:\s+(\d+) kB/.exec(status)?.[1]) / 1_024;
              resident.set(planned.name, Math.max(resident.get(planned.name) ?? 0, mib));
            }
            await ctx.clock.sleep(250, ctx.signal);
          }
        } finally {
          held.end();
        }
      },
    })
    .expectResources({ maxResidentMiB: 200, maxCpuPercent: 100 })
    .expectThreshold("last(consensus_tip_height) > 5")
    .expectThreshold("max(resources.residentMiB) < 200")
    .expectLog({ must: /Online at height \d+/, mustNot: /starts with tip/g })
    .withRunDuration("80s")
    .build();
  const run = await runLocally(written, { seed: "measured", profile: "fast" });
  const judged = run.expectations.find(({ kind }) => kind === "resources");
  assert.equal(judged?.outcome, "failed", judged?.summary);
  assert.match(judged?.findings.join() ?? "", /^validator-1 used \d+\.\d MiB resident, at most 200 allowed$/);
  const seen = resident.get("validator-1") ?? 0;
  assert.ok(Math.abs(Number(judged?.figures.residentMiB) / seen - 1) < 0.2, `${seen} by /proc; ${judged?.summary}`);
  assert.ok((resident.get("validator-0") ?? 0) < 150);
  const limits = run.expectations.find(({ kind }) => kind === "thresholds");
  // If the machine stalled, the summary has a prefix that says so.
  assert.match(limits?.summary ?? "", /(^|: )max\(resources\.residentMiB\) < 200: it was [\d.]+ on validator-1$/);

  const loose = componentOf("resources", { maxResidentMiB: 2_000, maxCpuPercent: 100, maxPrivateMiB: null });
  const evidence = { plan: run.plan, events: run.events, occupancy: () => 0.9, judgementOf: () => undefined };
  assert.equal(resources.judge(evidence, optionsOf(resources, loose.options)).outcome, "passed");

  const searched = run.expectations.find(({ kind }) => kind === "logs");
  assert.equal(searched?.outcome, "failed");
  assert.equal(searched?.summary, "the log of validator-0 and validator-1 matches /starts with tip/");
  assert.match(searched?.findings[0] ?? "", /^validator-0, line \d+: .*validator-0 starts with tip 0x/);
});
