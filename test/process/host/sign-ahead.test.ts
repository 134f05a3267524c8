import assert from "node:assert/strict";
import { once } from "node:events";
import type { TestContext } from "node:test";
import test from "node:test";
import type { Worker } from "node:worker_threads";
import * as v from "valibot";
import type { CodedError } from "../../../lib/core/errors.ts";
import { waitFor } from "../../../lib/core/wait.ts";
import { VirtualClock } from "../../../lib/deployers/simulation/virtual-clock.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { startSigningAhead } from "../../../lib/host/sign-ahead/sign-ahead.ts";
import { writeRequest } from "../../../lib/model/chain/http/route.ts";
import { ROUTES } from "../../../lib/model/chain/http/routes.ts";
import type { RunContext } from "../../../lib/model/run-context.ts";
import type { SignAhead, SigningRow, Wallet } from "../../../lib/model/sign-ahead.ts";
import { Lane } from "../../../lib/workloads/traffic/transactions/lane.ts";
import { TransactionsOptionsSchema } from "../../../lib/workloads/traffic/transactions/options.ts";
import { signingAhead, whileSigning } from "../../../lib/workloads/traffic/transactions/signing.ts";
import { walletsWithoutChain } from "../../support/wallets.ts";

const walletsOf = (count: number) => walletsWithoutChain("ahead", count);

function started(t: TestContext, wallets: readonly Wallet[], each?: number): SignAhead {
  const ahead = startSigningAhead(wallets, each);
  t.after(() => ahead.close());
  return ahead;
}

async function stocked(ahead: SignAhead, count: number): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: `${count} transfers to be signed`,
    timeoutMs: 20_000,
    intervalMs: 5,
    look: () =>
      ahead.waiting >= count ? { done: true, value: undefined } : { done: false, seen: `${ahead.waiting} are` },
  });
}

/** Waits until transfer `n` of the only wallet is signed. Ignores earlier transfers that arrived late. */
async function signed(ahead: SignAhead, n: number): Promise<void> {
  await waitFor({
    clock: systemClock,
    what: `transfer ${n} to be signed`,
    timeoutMs: 20_000,
    intervalMs: 5,
    look: () => {
      // Taking the previous transfer discards all earlier ones, which are no longer needed.
      ahead.take(0, n - 1);
      return ahead.waiting > 0 ? { done: true, value: undefined } : { done: false, seen: "none is" };
    },
  });
}

/** Returns the request body that is sent. */
function bodyOf(lane: Lane, n: number): string {
  const { signed } = lane.next({ n, intended: n });
  return new TextDecoder().decode(Buffer.from(writeRequest(ROUTES.submit, signed).body ?? ""));
}

test("presigned transfers are byte-for-byte identical to those signed inline", async (t) => {
  const wallets = walletsOf(3);
  const ahead = started(t, wallets);
  for (let round = 0; round < 4; round++) {
    await stocked(ahead, 3);
    for (const [row, wallet] of wallets.entries()) {
      const inline = new Lane(wallet);
      const before = Array.from({ length: round }, (_, n) => inline.next({ n, intended: n }));
      assert.equal(before.length, round);
      const expected = inline.next({ n: round, intended: round });
      const ready = ahead.take(row, round);
      assert.ok(ready, `transfer ${round} of row ${row} is ready`);
      assert.equal(ready.tx, expected.tx);
      assert.equal(ready.note, expected.note);
      assert.deepEqual(ready.signed.bytes, writeRequest(ROUTES.submit, expected.signed).body);
      assert.deepEqual(ready.signed.tx, expected.signed.tx);
      assert.deepEqual(ready.signed.ledgerProof, expected.signed.ledgerProof);
      assert.deepEqual(ready.signed.opProofs, expected.signed.opProofs);
    }
  }
});

test("a wallet's transfers are the same whether they are presigned, signed inline, or withdrawn and made again", async (t) => {
  const [wallet] = walletsOf(1) as [Wallet];
  const plain = new Lane(wallet);
  const expected = Array.from({ length: 30 }, (_, n) => bodyOf(plain, n));
  const ahead = started(t, [wallet]);
  let fromThread = 0;
  const lane = new Lane(wallet, (index) => {
    // Every third transfer is late.
    const ready = index % 3 === 2 ? undefined : ahead.take(0, index);
    if (ready) fromThread++;
    return ready;
  });
  for (const [n, body] of expected.entries()) {
    if (n % 4 === 0) await signed(ahead, n);
    if (n % 5 === 0) lane.withdraw(lane.next({ n, intended: n }));
    assert.equal(bodyOf(lane, n), body, `transfer ${n}`);
  }
  assert.ok(fromThread >= 5, `${fromThread} came from the thread`);
});

test("the signing thread never presigns more transfers than the limit", async (t) => {
  const ahead = started(t, walletsOf(5), 3);
  await stocked(ahead, 15);
  await systemClock.sleep(200);
  assert.equal(ahead.waiting, 15);
  // The thread sleeps until half of the presigned transfers are used, so the next request wakes it.
  for (let row = 0; row < 5; row++) assert.ok(ahead.take(row, 0));
  for (let row = 0; row < 3; row++) assert.ok(ahead.take(row, 1));
  await stocked(ahead, 15);
  await systemClock.sleep(200);
  assert.equal(ahead.waiting, 15);
});

test("the runner reports a coded error if the signing thread is killed, but not if it is closed normally", async () => {
  const closed = startSigningAhead(walletsOf(2));
  await closed.close();
  assert.equal(closed.failed.aborted, false);

  const thread = once(process, "worker") as Promise<[Worker]>;
  const killed = startSigningAhead(walletsOf(2));
  const failed = once(killed.failed, "abort");
  await stocked(killed, 4);
  await (await thread)[0].terminate();
  await failed;
  assert.equal((killed.failed.reason as CodedError).code, "NR-HOST-SIGNER");
  await assert.rejects(
    whileSigning(killed, () => new Promise(() => undefined)),
    { code: "NR-HOST-SIGNER" },
  );
});

test("a signing failure stops the thread and reports the reason", async (t) => {
  const [wallet] = walletsOf(1) as [Wallet];
  const ahead = started(t, [{ ...wallet, note: "none" }]);
  await once(ahead.failed, "abort");
  assert.match(String(ahead.failed.reason), /"none" is not 64 hex digits/);
});

test("a workload presigns its transfers only if it sends at least 200 per second and all of them are self-transfers", async (t) => {
  const wallets = walletsOf(2);
  const started: SignAhead[] = [];
  const signAhead = (rows: readonly SigningRow[]) => {
    const ahead = startSigningAhead(rows);
    t.after(() => ahead.close());
    started.push(ahead);
    return ahead;
  };
  const begin = (written: object, ctx: Pick<RunContext, "signAhead"> = { signAhead }) => {
    // On a busy machine, the thread may need longer for its first transfers than a workload waits.
    const clock = { ...systemClock, now: () => systemClock.now() / 10 };
    const run = { ...ctx, clock, signal: new AbortController().signal };
    return signingAhead(v.parse(TransactionsOptionsSchema, written), run, wallets, 2_000);
  };
  assert.equal(await begin({ rate: 199, per: "second" }), undefined);
  assert.equal(await begin({ rate: 399 }), undefined, "199.5 per second");
  assert.equal(await begin({ rate: 300, per: "second", othersPercent: 1 }), undefined);
  assert.equal(await begin({ rate: 300, per: "second" }, {}), undefined, "a simulation");
  assert.equal(await begin({ stages: [{ forMs: 1, rate: 5, to: 199, per: "second" }] }), undefined);
  assert.equal(started.length, 0);
  const ahead = await begin({ rate: 200, per: "second" });
  assert.ok(ahead && ahead.waiting >= 2, "the first sends find signed transfers");
  assert.ok(await begin({ rate: 400 }));
  assert.ok(await begin({ stages: [{ forMs: 1, rate: 5, to: 200, per: "second" }] }));
  assert.equal(started.length, 3);
});

test("a workload waits 2 s for its first presigned transfers, and then starts without them", async (t) => {
  const idle = started(t, []);
  const clock = new VirtualClock();
  const options = v.parse(TransactionsOptionsSchema, { rate: 200, per: "second" });
  const run = { signAhead: () => idle, clock, signal: new AbortController().signal };
  assert.equal(await clock.drive(signingAhead(options, run, walletsOf(2), 2_000)), idle);
  assert.equal(clock.now(), 2_000);
});
