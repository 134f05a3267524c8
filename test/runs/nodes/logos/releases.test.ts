import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { ZERO_ID } from "../../../../lib/model/chain/types.ts";
import { createUndiciTransport } from "../../../../lib/nodes/client/undici-transport.ts";
import { createLogosClient } from "../../../../lib/nodes/logos/api/client.ts";
import { filesOf, networkOf, START } from "../../../../lib/nodes/logos/files/files.ts";
import { dialectsOf } from "../../../../lib/nodes/logos/generations/releases.ts";
import { nodeKeys } from "../../../../lib/nodes/logos/keys.ts";
import { findProgram } from "../../../../lib/nodes/logos/program.ts";
import { scenario } from "../../../../lib/scenario/builder/scenario.ts";
import { leastFee } from "../../../stand-in/chain/fees.ts";
import { freePort } from "../../../support/free-port.ts";
import { STAND_IN } from "../../../support/logos-node.ts";
import { scratch, start } from "../../../support/program.ts";
import { plannedForRealNodes } from "../../../unit/nodes/logos/planned.ts";
import { send, until } from "../../../unit/stand-in/support/running.ts";

const NAME = "validator-0";
const PLAN = plannedForRealNodes(
  scenario("release")
    .topologyWith((t) => t.networkFull().validators(1).activeSlotCoeff(0.9).securityParam(100))
    .withRunDuration("3m")
    .build(),
);

/** Starts one node of a release from the files that are written for it, and checks that it has their genesis. */
async function started(t: TestContext, release: string) {
  const node = {
    name: NAME,
    host: "127.0.0.1",
    apiPort: await freePort(),
    testingPort: await freePort(),
    peerPort: await freePort(),
  };
  const binding = { runId: "release", chainStartMs: 1_000 * Math.floor(Date.now() / 1_000), nodes: [node] };
  const dialect = must(dialectsOf(release)?.[0], "a dialect");
  const cwd = scratch(t);
  for (const { path, content } of filesOf(PLAN, binding, dialect, NAME)) writeFileSync(join(cwd, path), content);
  start(t, START, { cwd, program: [STAND_IN], env: { NODE_BINARY: process.execPath, STAND_IN_VERSION: release } });
  const client = createLogosClient(NAME, createUndiciTransport(node, systemClock));
  t.after(() => client.close());
  const { lib } = await until("the API", () => client.info().catch(() => null));
  assert.equal(lib, networkOf(PLAN, binding, dialect).genesis.id);
  assert.equal((await client.slots?.())?.chainStartMs, binding.chainStartMs);
  const from = nodeKeys(PLAN.seed, NAME).fees.public;
  const inscribe = () =>
    must(client.wallet, "a wallet").inscribe({
      from,
      channel: "11".repeat(32),
      parent: ZERO_ID,
      inscription: new Uint8Array(300),
    });
  return { client, inscribe, from, port: node.apiPort };
}

describe("older releases", { concurrency: 2 }, () => {
  it("release 0.2.0 starts from its files, and takes an inscription without a fee", async (t) => {
    const { inscribe } = await started(t, "0.2.0");
    assert.partialDeepStrictEqual(await inscribe(), { accepted: true });
  });

  it("an inscription on release 0.2.2 pays a fee that is still enough after the next price rise", async (t) => {
    const { client, inscribe, from, port } = await started(t, "0.2.2");
    const before = must(await client.balance(from), "a balance");
    assert.ok((await inscribe()).accepted);
    const ops = await until("a block with the inscription", async () => {
      const { text } = await send(port, "/cryptarchia/blocks_range");
      const blocks = text.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line).block]));
      return (
        blocks.flatMap(({ transactions }) => transactions).find(({ mantle_tx }) => mantle_tx.ops[0].opcode === 17)
          ?.mantle_tx.ops ?? null
      );
    });
    const paid = Number(before - must(await client.balance(from), "a balance"));
    assert.ok(paid >= leastFee(ops, 2), `it paid ${paid} of ${leastFee(ops, 2)}`);
  });
});

it("a build from source that accepts only the files of an old release is treated like that release", async (t) => {
  for (const [release, treatedAs] of [
    ["0.2.0", "0.2.0"],
    ["0.2.2", "0.2.4"],
  ] as const) {
    const path = join(scratch(t), "node");
    const version = '[ "$1" = --version ] && exec echo logos-blockchain-node 0.0.0';
    writeFileSync(path, `#!/bin/sh\n${version}\nSTAND_IN_VERSION=${release} exec "${STAND_IN}" "$@"\n`, {
      mode: 0o755,
    });
    assert.equal((await findProgram({ path, image: undefined, version: undefined }, {})).treatedAs, treatedAs);
  }
});
