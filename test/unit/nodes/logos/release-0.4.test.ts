import assert from "node:assert/strict";
import test from "node:test";
import * as v from "valibot";
import { parse } from "yaml";
import { must } from "../../../../lib/core/errors.ts";
import { ZERO_ID } from "../../../../lib/model/chain/types.ts";
import { decodeBlock } from "../../../../lib/nodes/logos/api/decode.ts";
import { slotsSchema } from "../../../../lib/nodes/logos/api/routes.ts";
import { deploymentFile } from "../../../../lib/nodes/logos/files/deployment.ts";
import { genesisId, genesisRoots } from "../../../../lib/nodes/logos/files/genesis.ts";
import { dialectsOf } from "../../../../lib/nodes/logos/generations/releases.ts";
import { SAMPLE } from "../../../../lib/nodes/logos/program.ts";
import { costOf } from "../../../../lib/nodes/logos/transactions/costs.ts";
import { type MantleTx, transactionHash } from "../../../../lib/nodes/logos/transactions/transaction.ts";
import type { NetworkPlan } from "../../../../lib/nodes/real/network.ts";
import { toYaml } from "../../../../lib/nodes/real/yaml.ts";
import { leastFee } from "../../../stand-in/chain/fees.ts";
import * as standIn from "../../../stand-in/chain/hashes.ts";
import type { Operation } from "../../../stand-in/chain/types.ts";
import recorded from "./recorded/release-0.4.json" with { type: "json" };

const DIALECT = must(dialectsOf("0.4.4")?.[0], "a dialect");
const { header, mantle_tx: tx } = recorded.block;
/** The minimum fee. The recorded transaction paid 12 % more, which is 1,984. */
const LEAST_FEE = 646 + 1_125;

const notesOf = ({ notes }: Pick<typeof recorded.genesis, "notes">) =>
  notes.flatMap(({ times, value, pk }) => Array.from({ length: times }, () => ({ value: BigInt(value), pk })));

const EMPTY = { chain: "test", startS: 0, notes: [], providers: [], minStake: 1, pool: 0 };

function eraOf(plan: Partial<NetworkPlan>) {
  const genesis = DIALECT.genesis(EMPTY);
  const text = toYaml(deploymentFile(DIALECT, { ...SAMPLE.plan, ...plan }, "test", genesis));
  assert.match(text, /^ {2}0: !V2$/m);
  return parse(text, { logLevel: "silent" }).eras[0];
}

test("a transaction of release 0.4 has the recorded id and fee", () => {
  assert.equal(transactionHash(tx as MantleTx), tx.hash);
  const note = { id: ZERO_ID, value: 1, pk: ZERO_ID };
  const message = { channel: ZERO_ID, parent: ZERO_ID, inscription: new Uint8Array(724) };
  assert.deepEqual(costOf({ inputs: [note], outputs: [note], message }, tx), { gas: 646, bytes: 1_125 });
  const block = decodeBlock({ header, transactions: [{ mantle_tx: tx }] }, [], { execution: 1, storage: 1 });
  assert.equal(block.txs[0]?.fee.least, BigInt(LEAST_FEE));
});

test("the stand-in as 0.4 computes the recorded transaction id, fee, body root and header id", (t) => {
  process.env["STAND_IN_VERSION"] = "0.4.4";
  t.after(() => delete process.env["STAND_IN_VERSION"]);
  assert.equal(standIn.transactionHash(tx.ops as Operation[], tx.fork_digest), tx.hash);
  assert.equal(leastFee(tx.ops as Operation[], 1), LEAST_FEE);
  assert.equal(standIn.bodyRoot([tx]), header.body_root);
  assert.equal(standIn.headerId(header), header.id);
});

test("both genesis blocks of release 0.4 have their known ids", () => {
  const { genesis, smallGenesis: small } = recorded;
  const { locators, provider_id, zk_id, service_note_id: note } = genesis.declaration;
  const declared = { locators: [must(locators[0], "a locator")] as const, provider_id, zk_id, note };
  const { body_root } = genesisRoots(notesOf(genesis), genesis.inscription, [declared], ZERO_ID);
  assert.deepEqual([body_root, genesisId({ isVersioned: false }, body_root)], [genesis.body_root, genesis.id]);
  const made = DIALECT.genesis({
    ...EMPTY,
    chain: small.chain,
    startS: small.time,
    notes: notesOf(small),
    pool: small.rewardPool,
  });
  assert.deepEqual([made.tx, made.root, made.id], [small.tx, small.body_root, small.id]);
});

test("the generated era settings for release 0.4 match those that a real node ran with", () => {
  const era = eraOf({ consensus: { ...SAMPLE.plan.consensus, k: 3, f: 0.5, slotMs: 4_000 } });
  // Without mining, the number of claims that a block should have has no effect.
  const { target_claims_per_block } = recorded.era.cryptarchia.pow_config.reward;
  Object.assign(era.cryptarchia.pow_config.reward, { target_claims_per_block });
  assert.deepEqual(era, recorded.era);
});

test("a deployment patch applies to an era with or without the era's YAML tag", () => {
  const change = { cryptarchia: { learning_rate: 0 } };
  for (const era of [change, { "!V2": change }]) {
    const { cryptarchia } = eraOf({ chain: { deploymentPatch: { eras: { 0: era } } } });
    assert.deepEqual([cryptarchia.learning_rate, cryptarchia.max_uncles], [0, 4]);
  }
});

test("the client reads the slot length of the current era from the time response", () => {
  const read = (era_timings: object) =>
    v.parse(slotsSchema, { genesis_time: "1970-01-01T00:01:40Z", current_slot: 70, current_epoch: 3, era_timings });
  const era = (slot_duration_ms: number) => ({ slot_duration_ms, slots_per_epoch: 20 });
  assert.deepEqual(read({ 0: era(2_000), 9: era(5_000) }), { slotMs: 2_000, chainStartMs: 100_000 });
  // Slot 40 began 80 s after the genesis.
  assert.deepEqual(read({ 0: era(2_000), 2: era(1_000) }), { slotMs: 1_000, chainStartMs: 140_000 });
});
