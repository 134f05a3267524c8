import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import test from "node:test";
import { setImmediate } from "node:timers/promises";
import { bytesToHex, hexToBytes } from "../../../../lib/core/bytes.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import { DerivedWallets } from "../../../../lib/model/chain/derived-wallets.ts";
import { genesisToJson } from "../../../../lib/model/chain/genesis-json.ts";
import { publicKeyOf, signerOf } from "../../../../lib/model/chain/keys.ts";
import { walletOf, walletSecret } from "../../../../lib/model/chain/wallet.ts";
import type { EventSink } from "../../../../lib/model/events/events.ts";
import type { Plan } from "../../../../lib/model/plan.ts";
import { referenceKind } from "../../../../lib/nodes/embedded/kind.ts";
import { makeWallets, walletsOf } from "../../../../lib/runner/wallets.ts";
import { SLOW } from "../../../support/marks.ts";
import { planOf } from "../../../support/recording.ts";

const digest = (value: unknown) => createHash("sha256").update(JSON.stringify(value)).digest("hex");

const planWith = (seed: string, count: number, totalFunds: number): Plan =>
  planOf({ validators: 1, executors: 1 }, { seed, wallets: { count, totalFunds } });

/** Recorded values: the wallets of a seed must never change. */
const RECORDED = [
  {
    plan: planWith("1", 1_000, 100_003),
    id: "adbc71c0748d1af52cf515e3a5efd9c411d76f0abc7fb577602f178403f98bba",
    genesis: "cec9acbbb94e7cc8d97420ee574f68ac537efda6090fb28bc33115226e450dec",
    wallets: "8fc1fdf428490edcbb3a8e8b63a971ed03b66e53d4b16ea6b7d058304e1b5cd1",
  },
  {
    plan: planWith("night-é-4", 300, 300),
    id: "8cb6bd160eec43972fcf062e4e666eff6fe504488d83de6b05c74a64c47d919b",
    genesis: "e06d6e9b2b7375ecafc497c6508a8d3db4671b473fb4e76d96c2faa32796f0c8",
    wallets: "32c4e66afe0f61f595ae914a6feb08d58d20eab10a5444ebade425ebcdcaa9a1",
  },
];

test("the wallets of a seed, their notes and the genesis match the recorded ones", () => {
  for (const { plan, ...recorded } of RECORDED) {
    const genesis = referenceKind.chain.genesis(plan);
    const wallets = walletsOf(plan, genesis).map(({ index, label, secret, key, isSecret, pk, note, value }) => {
      return [index, label, bytesToHex(secret), key, isSecret, pk, note, String(value)];
    });
    assert.deepEqual(
      { id: genesis.id, genesis: digest(genesisToJson(genesis)), wallets: digest(wallets) },
      recorded,
      `seed ${plan.seed}`,
    );
  }
});

test("a public key matches RFC 8032 and its signer", () => {
  const secret = hexToBytes("4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb");
  assert.equal(publicKeyOf(secret), "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c");
  assert.equal(publicKeyOf(secret), signerOf(secret).key);
  // The bytes are part of a larger buffer.
  assert.equal(publicKeyOf(new Uint8Array([9, ...secret, 9]).subarray(1, 33)), publicKeyOf(secret));
  assert.throws(() => publicKeyOf(secret.subarray(1)), /32 bytes, not 31/);
});

test("wallets created in batches are the same as those created in one call", () => {
  const wallets = new DerivedWallets("parts");
  assert.equal(wallets.first(2).length, 2);
  assert.deepEqual(wallets.first(5), new DerivedWallets("parts").first(5));
  assert.equal(wallets.first(3).length, 3);
  const { pk, signer } = walletOf(walletSecret("parts", 4));
  assert.deepEqual(wallets.first(5)[4], { secret: walletSecret("parts", 4), key: signer.key, isSecret: false, pk });
});

test("creating many wallets yields to other work, reports progress, and can be aborted", SLOW, async () => {
  const plan = planWith("many", 1_000_000, 1_000_000);
  const lines: string[] = [];
  const events: EventSink = { emit: (type, data) => void lines.push(`${type} ${JSON.stringify(data)}`) };
  const interrupt = new AbortController();
  const reason = new Error("Ctrl-C");
  const work = makeWallets(plan, { clock: systemClock, events, signal: interrupt.signal });
  while (lines.length === 0) await setImmediate();
  interrupt.abort(reason);
  await assert.rejects(work, reason);
  assert.match(lines[0] ?? "", /task\.note .*\d+ of 1000000 made/);
});

test("creating only a few wallets reports no progress", async () => {
  const emitted: string[] = [];
  const events: EventSink = { emit: (type) => void emitted.push(type) };
  await makeWallets(planWith("few", 100, 100), { clock: systemClock, events, signal: new AbortController().signal });
  assert.deepEqual(emitted, []);
});
