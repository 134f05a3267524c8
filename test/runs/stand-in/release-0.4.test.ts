import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { must } from "../../../lib/core/errors.ts";
import type { Exchange } from "../../../lib/nodes/logos/assumptions/answers.ts";
import type { Dialect } from "../../../lib/nodes/logos/dialect.ts";
import { filesOf, networkOf, START } from "../../../lib/nodes/logos/files/files.ts";
import { V0_4 } from "../../../lib/nodes/logos/generations/v0.4/dialects.ts";
import { SAMPLE } from "../../../lib/nodes/logos/program.ts";
import { doctor } from "../../support/doctor.ts";
import { freePort } from "../../support/free-port.ts";
import { STAND_IN } from "../../support/logos-node.ts";
import { scratch, start } from "../../support/program.ts";
import { routeOf, shapesOf } from "../../support/shapes.ts";
import recorded from "../../unit/nodes/logos/recorded/trials/0.4.4.json" with { type: "json" };
import { send, until } from "../../unit/stand-in/support/running.ts";

const ENV = { STAND_IN_VERSION: "0.4.4" };
const PLAN = { ...SAMPLE.plan, chain: { eras: [{ epoch: 2, blockTransactions: 5, blockBytes: 80_000 }] } };
/** The recorded routes that doctor doesn't ask. */
const OTHER_ROUTES = ["/mantle/limits", "/version", "/chain/id", "/leader/claim/vouchers"];

/** Starts a node whose chain has two eras, and returns a function that asks it. */
async function started(t: TestContext, dialect: Dialect) {
  const nodes = [];
  for (const { name } of SAMPLE.binding.nodes) {
    const ports = { apiPort: await freePort(), testingPort: await freePort(), peerPort: await freePort() };
    nodes.push({ name, host: "127.0.0.1", ...ports });
  }
  const binding = { ...SAMPLE.binding, chainStartMs: 1_000 * Math.floor(Date.now() / 1_000), nodes };
  const { name, apiPort } = must(nodes[0], "a node");
  const cwd = scratch(t);
  for (const { path, content } of filesOf(PLAN, binding, dialect, name, { version: "0.4.4" }))
    writeFileSync(join(cwd, path), content);
  start(t, START, { cwd, program: [STAND_IN], env: { NODE_BINARY: process.execPath, ...ENV } });
  const ask = async (path: string): Promise<Exchange> => {
    const { status, text } = await send(apiPort, path);
    return { method: "GET", path, status, answer: text };
  };
  const info = await until("the API", () => ask("/cryptarchia/info").catch(() => null));
  assert.equal(JSON.parse(info.answer).cryptarchia_info.lib, networkOf(PLAN, binding, dialect).genesis.id);
  return ask;
}

/** Which of these forms an answer has depends on the moment of the question. */
const isMomentary = (place: string, form: string) => form === "null" || /\.(phase|state)$/.test(place);

describe("the stand-in as release 0.4.4", { concurrency: 3 }, () => {
  it("the stand-in's answers have the shapes of those that release 0.4.4 gave", async (t) => {
    const [{ saved, differing }, ask] = await Promise.all([doctor(t, ENV), started(t, V0_4)]);
    assert.deepEqual(differing, []);
    const routes = new Set(recorded.exchanges.map(routeOf));
    const exchanges: Exchange[] = [...JSON.parse(saved).exchanges, ...(await Promise.all(OTHER_ROUTES.map(ask)))];
    const answered = exchanges.filter((one) => routes.has(routeOf(one)));
    assert.deepEqual(new Set(answered.map(routeOf)), routes);
    const own = shapesOf(answered);
    for (const [place, forms] of shapesOf(recorded.exchanges)) {
      const [theirs = [], ours = []] = [forms, own.get(place) ?? []].map((all) =>
        [...all].filter((form) => !isMomentary(place, form)).sort(),
      );
      // A list may be empty on one side. The keys of an object show a missing field.
      if (theirs.length > 0 && ours.length > 0) assert.deepEqual(ours, theirs, place);
    }
  });

  for (const [first, dialect, digest] of [
    ["0.4", V0_4, /^[\da-f]{64}$/],
    ["0.3", must(V0_4.continues, "an older chain").as, /^null$/],
  ] as const) {
    it(`on a chain that began with the rules of ${first}, the stand-in reports each era as release 0.4.4 does`, async (t) => {
      const ask = await started(t, dialect);
      const get = async (path: string) => JSON.parse((await ask(path)).answer);
      assert.match(String((await get("/chain/fork")).fork_digest), digest);
      const timing = { slot_duration_ms: 1_000, slots_per_epoch: 500 };
      assert.deepEqual((await get("/time/info")).era_timings, { 0: timing, 2: timing });
      assert.deepEqual(
        [await get("/mantle/limits?slot=1"), await get("/mantle/limits?slot=100000")],
        [
          { slot: 1, max_transactions: 1_024, max_transactions_size: 2_097_152, max_op_data_size: 1_835_008 },
          { slot: 100_000, max_transactions: 5, max_transactions_size: 80_000, max_op_data_size: 70_000 },
        ],
      );
    });
  }
});
