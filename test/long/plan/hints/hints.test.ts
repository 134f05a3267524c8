import assert from "node:assert/strict";
import test from "node:test";
import fc from "fast-check";
import { builtIn } from "../../../../lib/cli/registry.ts";
import { durationMs } from "../../../../lib/core/duration.ts";
import type { Problem } from "../../../../lib/plan/problem.ts";
import { refusedForAll, resolve } from "../../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../../lib/plan/written.ts";
import { repeats } from "../../../support/repeats.ts";
import { type Choices, choices, settingsOf, written } from "./choices.ts";

const { registry } = builtIn();

/** Returns the options that a user would change after reading one piece of advice in a hint. */
type Change = (now: Choices, value: string, other: string) => Partial<Choices>;

const txs = (now: Choices, change: object) => ({ txs: now.txs && { ...now.txs, ...change } });
const blobs = (now: Choices, change: object) => ({ blobs: now.blobs && { ...now.blobs, ...change } });
const inscriptions = (now: Choices, change: object) => ({
  inscriptions: now.inscriptions && { ...now.inscriptions, ...change },
});
const fault = (now: Choices, change: object) => ({ fault: now.fault && { ...now.fault, ...change } });
const withoutBlobs = (now: Choices) => ({
  blobs: null,
  inscriptions: now.inscriptions ?? { rate: 0.5, channels: null },
});
const wallets = (now: Choices, count: number) => ({
  wallets: count,
  ...txs(now, { users: now.txs?.users ? Math.min(count, now.txs.users) : null }),
});

/** The advice that hints give. A hint with several alternatives matches several rows. */
const ADVICE: readonly (readonly [RegExp, Change])[] = [
  [/--node-kind embedded|node kind that can: .*embedded/, () => ({ nodeKind: "reference" })],
  [/backend that .*compose/, () => ({ deployer: "compose" })],
  [/validators\((\d+)\) without executors,/, (_, count) => ({ validators: Number(count), executors: 0 })],
  [
    /validators\((\d+)\) without executors and inscr/,
    (now, count) => ({ validators: Number(count), executors: 0, ...withoutBlobs(now) }),
  ],
  [/at most (\d+) nodes/, (now, count) => ({ validators: Number(count) - now.executors })],
  [/networkFull\(\)/, () => ({ layout: "networkFull" })],
  [/or networkStar\(\)/, () => ({ layout: "networkStar" })],
  [/slot of (\d+) ms/, (_, slot) => ({ slotMs: Number(slot) })],
  [/default of ([\d.]+), or another/, (_, f) => ({ f: Number(f) })],
  [/Remove tieBreak/, () => ({ tieBreak: null })],
  [/securityParam\((\d+)\)/, (_, k) => ({ k: Number(k) })],
  [/wallets\((\d+)\) or fewer/, (now, count) => wallets(now, Number(count))],
  [/Use wallets\((\d+)\),/, (_, count) => ({ wallets: Number(count) })],
  [
    /wallets\((\d+)\) and users\((\d+)\)/,
    (now, count, users) => ({ wallets: Number(count), ...txs(now, { users: Number(users) }) }),
  ],
  [/Use users\((\d+)\)/, (now, users) => txs(now, { users: Number(users) })],
  [/(?:or rate\(|or at most |Use at most )([\d.]+)(?:\)| per block)/, (now, rate) => txs(now, { rate: Number(rate) })],
  [/maxBadSharesPercent: (\d+)/, (_, percent) => ({ maxBadSharesPercent: Number(percent) })],
  [/Remove invalid/, (now) => txs(now, { invalid: false })],
  [/channelRate\((\d+)\)/, (now, channels) => blobs(now, { channels: Number(channels) })],
  [/blobRate\(([\d.]+)\)/, (now, rate) => blobs(now, { rate: Number(rate) })],
  [/blobSize\((\d+)\)/, (now, size) => blobs(now, { size: Number(size) })],
  [/Use inscriptionsWith/, withoutBlobs],
  [/Use channels\((\d+)\)/, (now, channels) => inscriptions(now, { channels: Number(channels) })],
  [/remove channels/, (now) => inscriptions(now, { channels: null })],
  [/rate of at most ([\d.]+) per block, or use fewer/, (now, rate) => inscriptions(now, { rate: Number(rate) })],
  [
    /(?:--duration|run of at least|withRunDuration of at least) ([\d.]+m?s?)/,
    (now, time) => ({ durationMs: Math.max(now.durationMs, durationMs(time)) }),
  ],
  [/Leave at least (\S+) between/, (now, time) => ({ restarts: now.restarts && { minMs: durationMs(time) } })],
  [/Use at most (?:\d+ slots \()?([\d.]+m?s?)[,)]/, (now, time) => fault(now, { forMs: durationMs(time) })],
  [/stop the nodes instead/, (now) => fault(now, { kind: "stop" })],
];

function problemsOf(chosen: Choices): readonly Problem[] {
  const settings = settingsOf(chosen);
  try {
    resolve(written(chosen), settings, registry);
    return [];
  } catch (thrown) {
    if (!(thrown instanceof RefusedPlan)) throw thrown;
    return refusedForAll(thrown, settings, registry).problems;
  }
}

/** Follows one of a hint's alternatives. */
function follow(now: Choices, { message, hint }: Problem, pick: number): Choices {
  const changes = ADVICE.flatMap(([pattern, change]) => {
    const [found, value = "", other = ""] = pattern.exec(hint) ?? [];
    return found === undefined ? [] : [change(now, value, other)];
  });
  assert.ok(changes.length > 0, `the hint names nothing to change: ${message} | ${hint}`);
  return { ...now, ...changes[pick % changes.length] };
}

test("following the hints of a refusal leads to an accepted plan, and never back to an earlier problem", () => {
  let refused = 0;
  const property = fc.property(choices, fc.nat(5), (drawn, pick) => {
    const seen: string[] = [];
    let now = drawn;
    // Like a user, this mends the first problem and plans again.
    for (let [first] = problemsOf(now); first; [first] = problemsOf(now)) {
      const text = `${first.message} | ${first.hint}`;
      assert.ok(!seen.includes(text) && seen.length < 20, `the hints go round:\n${[...seen, text].join("\n")}`);
      seen.push(text);
      now = follow(now, first, pick);
    }
    if (seen.length > 0) refused++;
  });
  const numRuns = repeats({ usual: 40, thorough: 200 });
  fc.assert(property, { seed: 23, numRuns, includeErrorInReport: true });
  assert.ok(refused > 0.35 * numRuns, `only ${refused} plans were refused`);
});
