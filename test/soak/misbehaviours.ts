import assert from "node:assert/strict";
import test, { after } from "node:test";
import { LEDGER_CASES } from "../../lib/cli/selftest/ledger-cases.ts";
import { RULE_CASES } from "../../lib/cli/selftest/rule-cases.ts";
import { MISBEHAVIOURS, type Misbehaviour } from "../../lib/nodes/embedded/misbehaviour/misbehaviour.ts";
import { caughtBy, fiveNodes, withCulprit, withFrozen } from "../support/misbehaviours.ts";
import type { SimulatedRun } from "../support/simulate.ts";

/**
 * Shows which misbehaviours of one node in five the README's expectations catch, and prints them as a table.
 * No setting makes the embedded node hang, so the simulation freezes it instead.
 */
const HANG = "hang";
type Kind = Misbehaviour["kind"] | typeof HANG;

/** Misbehaviours that must be caught: a node stops following the chain, stops answering or gets no block included. */
const MUST: readonly Kind[] = ["stall", HANG, "withhold-blocks"];
/** These bugs need faults or a longer run than this scenario has. */
const LATENT: readonly Kind[] = [
  "lead-rarely",
  "lose-abandoned-transactions",
  "ban-peers-after-pause",
  "skip-storing-download",
  "leak-import-workers",
  "trust-blocks",
];
/** The selftest shows that `chain-rules` catches these. */
const BY_RULES = RULE_CASES.map(({ misbehaviour }) => misbehaviour?.kind);
/** `selftest` has a case for each of these, with the traffic and the faults that it needs. */
const IN_THE_LEDGER = LEDGER_CASES.map(({ misbehaviour }) => misbehaviour?.kind);
const SETTINGS: Partial<Record<Kind, Readonly<Record<string, number>>>> = {
  "serve-old-tip": { slots: 30 },
  "lie-about-height": { by: 5 },
};
const SEEDS = ["a", "b", "c"];
const MID_SLOT = 22;
const SLOT_MS = 2_000;

function run(kind: Kind, fromSlot: number, seed: string): Promise<SimulatedRun> {
  const written = fiveNodes()
    .wallets(50)
    .transactionsWith((txs) => txs.rate(5).users(20))
    .daWith((da) => da.channelRate(1).blobRate(2));
  if (kind === HANG) return withFrozen(written, fromSlot * SLOT_MS, seed);
  return withCulprit(written, { kind, ...SETTINGS[kind], ...(fromSlot > 0 && { fromSlot }) }, seed);
}

const rows: string[] = [];

async function cell(kind: Kind, fromSlot: number): Promise<string> {
  // A node's ledger rules are fixed when it starts, so this misbehaviour can't begin later.
  if (kind === "accept-double-spends" && fromSlot > 0) return "can't begin later";
  const caught: (readonly string[])[] = [];
  for (const seed of SEEDS) {
    const ran = await run(kind, fromSlot, seed);
    const by = caughtBy(ran);
    const { verdict, why } = ran.report;
    if (MUST.includes(kind)) assert.notEqual(by.length, 0, `from slot ${fromSlot}, seed ${seed}: ${why}`);
    if (verdict === "error") assert.notEqual(by.length, 0, `an error must name the node: ${why}`);
    if (by.length > 0) caught.push(by);
  }
  if (caught.length === 0) return "not caught";
  const names = [...new Set(caught.flat())].map((name) => `\`${name}\``).join(", ");
  return caught.length === SEEDS.length ? names : `${names}, in ${caught.length} of ${SEEDS.length} runs`;
}

for (const kind of [
  ...MISBEHAVIOURS.filter((each) => ![...LATENT, ...BY_RULES, ...IN_THE_LEDGER].includes(each)),
  HANG,
] as const) {
  const must = MUST.includes(kind) ? "is caught by name" : "is judged";
  test(`${kind} in one of five nodes ${must}, from the start and from mid-run`, async () => {
    rows.push(`| \`${kind}\` | ${await cell(kind, 0)} | ${await cell(kind, MID_SLOT)} |`);
  });
}

after(() => {
  const head = [`| Misbehaviour | From the start | From slot ${MID_SLOT} |`, "|---|---|---|"];
  process.stdout.write(`${[...head, ...rows].join("\n")}\n`);
});
