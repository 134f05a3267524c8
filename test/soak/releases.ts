/** Tests the stand-in as it imitates each release, and with one change at a time. `scripts/soak releases` runs this. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { doctor } from "../support/doctor.ts";
import { WITH_RACES } from "../support/logos-node.ts";
import { writeStandIn } from "../support/planted-builds.ts";
import { nomosRun, scratch } from "../support/program.ts";

const RELEASES = ["0.3.0", "0.3.1", "0.3.7", "0.4.4", "0.4.7"];

/** Maps each change of the stand-in to the one assumption that doctor must report as different. */
const CHANGES = {
  "transaction-id": "a transfer and its id",
  "block-id": "the id of the genesis",
  "note-id": "the ids of notes",
  "cheaper-transfer": "the fee of a transfer",
  "cheaper-inscription": "the fee of an inscription",
  "proposal-line": "the log line for a node's own block",
  "forgets-state": "a start after SIGKILL keeps the chain",
  "route /wallet/sign/zk": "POST /wallet/sign/zk",
  "route /channel/:id": "GET /channel/{id}",
  "route /cryptarchia/lib-stream": "GET /cryptarchia/lib-stream",
  "route /sdp/withdrawal": "POST /sdp/withdrawal",
  "field /cryptarchia/blocks/:id hash": "GET /cryptarchia/blocks/{id}",
  "field /network/info connected_peers": "GET /network/info",
  "field /mantle/gas-prices storage_gas_price": "GET /mantle/gas-prices",
  "field /cryptarchia/events/blocks/stream slot": "GET /cryptarchia/events/blocks/stream",
};

/**
 * The shipped step scenarios that the stand-in can run. The others need Blend messages, rewards, a fee market or a
 * stored mempool.
 */
const STEPS = [
  "block-ranges",
  "delayed-genesis",
  "exact-fee",
  "faults",
  "initial-download",
  "late-joiner",
  "restart-with-arguments",
  "snapshot-later-run",
  "snapshot-of-payments",
  "split-and-pay",
  "two-chains-meet",
];

describe("doctor", { concurrency: 3 }, () => {
  for (const version of ["0.0.0", ...RELEASES]) {
    it(`doctor finds no differences when the stand-in node imitates ${version}`, async (t) => {
      const { code, differing } = await doctor(t, { STAND_IN_VERSION: version });
      assert.deepEqual([code, differing], [0, []]);
    });
  }
  for (const [change, name] of Object.entries(CHANGES)) {
    it(`doctor reports the change "${change}" as the only difference`, async (t) => {
      const { differing } = await doctor(t, { STAND_IN_CHANGE: change });
      assert.deepEqual(
        differing.map((one) => one.name),
        [name],
        JSON.stringify(differing),
      );
    });
  }
});

describe("shipped scenarios", { concurrency: 3 }, () => {
  for (const version of RELEASES) {
    for (const name of ["chaos", ...STEPS.map((one) => `steps/${one}`)]) {
      it(`${name} passes on the stand-in as ${version}`, async (t) => {
        const cwd = scratch(t);
        const node = writeStandIn(join(cwd, "node"), { STAND_IN_VERSION: version });
        const file = join(import.meta.dirname, `../../scenarios/${name}.scenario.ts`);
        const { code, stdout, stderr } = await nomosRun(
          t,
          [file, "--node-bin", node, "--profile", "fast", ...WITH_RACES],
          { cwd },
        );
        assert.equal(code, 0, stdout + stderr);
      });
    }
  }
});
