import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import test from "node:test";
import { builtIn } from "../../lib/cli/registry.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import { resolve } from "../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../lib/plan/written.ts";
import { importScenario } from "../support/scenario-file.ts";
import { simulate } from "../support/simulate.ts";

/**
 * Digests of plans and of simulated runs. Users compare both between versions, so a change here must be intended:
 * `NOMOS_RUN_TEST_RECORD=1 node --test test/simulated/recorded.test.ts` writes the file again.
 */
const RECORD = join(import.meta.dirname, "recorded.json");
const recorded = JSON.parse(readFileSync(RECORD, "utf8")) as Record<string, string>;
const found: Record<string, string> = {};

const files = ["../../scenarios", "./regressions"]
  .flatMap((folder) => globSync(join(import.meta.dirname, folder, "*.scenario.ts")))
  .toSorted();
const { registry } = builtIn();
const SIMULATED = ["chaos", "data-availability", "late-join", "partition", "slow-links", "smoke"];

/** Hashes the events without their prose, so that rewording a message doesn't change the digest. */
function digestOf(events: readonly RunEvent[]): string {
  const hash = createHash("sha256");
  // The checksum in `run.ended` covers the prose too.
  const isProse = (key: string, value: unknown) =>
    key === "sha256" || (typeof value === "string" && value.includes(" "));
  const plain = (key: string, value: unknown) => (isProse(key, value) ? "text" : value);
  for (const event of events) hash.update(`${JSON.stringify(event, plain)}\n`);
  return hash.digest("hex");
}

for (const path of files) {
  const name = basename(path, ".scenario.ts");
  test(`${name} still produces the recorded plan and events`, async () => {
    const { default: plan } = await importScenario(path);
    for (const profile of ["default", "fast"] as const) {
      try {
        found[`${name} ${profile}`] = resolve(plan, { seed: "7", drawnSeed: "", profile }, registry).digest;
      } catch (refused) {
        assert.ok(refused instanceof RefusedPlan, String(refused));
        found[`${name} ${profile}`] = "refused";
      }
    }
    if (SIMULATED.includes(name)) {
      const { events } = await simulate(plan, { seed: "7", profile: "fast" });
      found[`${name} events`] = digestOf(events);
    }
    if (process.env["NOMOS_RUN_TEST_RECORD"]) return writeFileSync(RECORD, `${JSON.stringify(found, null, 2)}\n`);
    const before = Object.entries(recorded).filter(([key]) => key.startsWith(`${name} `));
    assert.deepEqual(
      Object.entries(found).filter(([key]) => key.startsWith(`${name} `)),
      before,
    );
  });
}
