import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { cpSync, existsSync, readFileSync, rmSync, symlinkSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { after } from "node:test";
import { create } from "tar";
import { builtIn } from "../../../lib/cli/registry.ts";
import { temporaryFolder } from "../../../lib/host/files/temporary-folder.ts";
import type { Manifest } from "../../../lib/model/snapshot.ts";
import type { Settings } from "../../../lib/plan/inputs.ts";
import { resolve } from "../../../lib/plan/resolve.ts";
import { RefusedPlan } from "../../../lib/plan/written.ts";
import type { ScenarioBuilder } from "../../../lib/scenario/builder/scenario.ts";
import { SLOW } from "../../support/marks.ts";
import { importScenario } from "../../support/scenario-file.ts";
import { simulate } from "../../support/simulate.ts";
import { assertPassed, mesh, simulateSteps } from "../../support/steps.ts";

const SEED = "saved";
const folder = temporaryFolder("nomos-run-snapshot-");
after(() => folder[Symbol.dispose]());

const network = () => mesh().topologyWith((t) => t.executors(1));
const loaded = <Builder extends ScenarioBuilder>(builder: Builder) =>
  builder
    .transactionsWith((t) => t.rate(2))
    .daWith((d) => d.channelRate(1).blobRate(1))
    .withRunDuration("120s");
const withWallets = () =>
  network()
    .wallets(8)
    .wallet("alice", { notes: [500] })
    .wallet("bob");

/** The snapshot of a network in which steps and workloads have spent notes and opened channels. */
const SAVED = join(folder.path, "saved");
const saver = loaded(withWallets())
  .topologyWith((t) => t.securityParam(12))
  .steps(async ({ nodes, wallets: { alice, bob }, expect, snapshots }) => {
    await alice.pay(bob, 70);
    await expect(nodes).toReachHeight(20);
    await snapshots.save("busy", { to: SAVED });
  });
const saving = await simulate(saver.build(), { seed: SEED });

let copies = 0;

/** Returns a copy of the snapshot, as a colleague would get it. `change` may edit its description and its files. */
function copyOf(change: (manifest: Manifest, path: string) => unknown = () => undefined): string {
  const path = join(folder.path, `copy-${++copies}`);
  cpSync(SAVED, path, { recursive: true });
  const file = join(path, "snapshot.json");
  const manifest = JSON.parse(readFileSync(file, "utf8")) as Manifest;
  const before = JSON.stringify(manifest);
  change(manifest, path);
  if (JSON.stringify(manifest) !== before) writeFileSync(file, JSON.stringify(manifest));
  return path;
}

test("a run that starts from a snapshot has the saved chain and wallets, and its steps can use them", async () => {
  assertPassed(saving);
  const later = withWallets()
    .fromSnapshot(copyOf())
    .steps(async ({ nodes: [a, b], wallets: { alice, bob }, expect, snapshots }) => {
      expect(a.chain().height).toBeGreaterThan(19);
      expect(await bob.balance()).toBe(70);
      await alice.pay(bob, 5);
      await expect(bob).toHaveNotes([5, 70]);
      await b.restore((await snapshots.open()).of(a));
      await expect([a, b]).toShareTip();
    })
    .build();
  const run = await simulate(later, { seed: SEED });
  assertPassed(run);
  assert.equal(run.plan.consensus.k, 12);
  assert.ok(run.stream === (await simulate(later, { seed: SEED })).stream, "the run repeats exactly");
});

test("workloads continue from a snapshot in a run without steps, and only new slots are judged", SLOW, async () => {
  const later = loaded(network().wallets(8).fromSnapshot(SAVED)).expectConsensusLiveness().expectConservation();
  const run = await simulate(later.build(), { seed: SEED });
  assertPassed(run);
  const opened = run.events.find((event) => event.type === "window.opened");
  assert.ok(opened && opened.height >= 20 && opened.slot > 20);
  const compared = run.events.find((event) => event.type === "ledger.compared");
  assert.ok(compared && compared.blocks > opened.height && compared.balances > 0, "the model replays the saved chain");
  assert.deepEqual(compared.unanswered, []);
});

test("a node without a saved state gets the chain from the others", async () => {
  const path = copyOf(({ states }) => states.splice(1));
  const later = network().fromSnapshot(path);
  assertPassed(
    await simulateSteps(({ nodes, expect }) => expect(nodes).toReachHeight(20, { within: "1ms" }), later, SEED),
  );
});

test("the shipped pair of scenarios saves a node and starts from it", async () => {
  const file = join(import.meta.dirname, "../../../scenarios/steps/snapshot-later-run.scenario.ts");
  type Written = Parameters<typeof simulate>[0];
  const { default: first, later } = await importScenario<{ default: Written; later: Written }>(file);
  using run = temporaryFolder("run-", folder.path);
  assertPassed(await simulate(first, { seed: "1", folder: run.path }));
  assertPassed(await simulate(later, { seed: "1", snapshot: join(run.path, "snapshots/three-blocks") }));
});

function problemsOf(builder: ScenarioBuilder, settings: Partial<Settings>): string {
  try {
    resolve(builder.build(), { drawnSeed: "drawn", snapshot: SAVED, ...settings }, builtIn().registry);
  } catch (thrown) {
    assert.ok(thrown instanceof RefusedPlan, String(thrown));
    return thrown.problems
      .map(({ code, at = "", message }) => `${code} ${at.replace(/.*\/|:\d+$/g, "")}: ${message}`)
      .join("\n");
  }
  return "accepted";
}

test("the snapshot supplies the seed, the parameters and the wallets that a scenario leaves open", () => {
  const { plan } = resolve(network().build(), { drawnSeed: "drawn", snapshot: SAVED }, builtIn().registry);
  const { seed, consensus, wallets } = saving.plan;
  assert.partialDeepStrictEqual(plan, { seed, consensus, wallets });
});

test("a plan that doesn't match the saved chain is refused, and the error names the differing line or flag", () => {
  const cases: [ScenarioBuilder, Partial<Settings>, RegExp][] = [
    [network(), { seed: "other" }, /FIT --seed: the snapshot has the seed "saved", but the plan has "other"$/],
    [network().topologyWith((t) => t.securityParam(11)), {}, /FIT later-run.test.ts: .* consensus.k 12, but .* 11$/],
    [network(), { profile: "fast" }, /FIT --profile: the snapshot has consensus.slotMs 2000, but the plan has 250/],
    [mesh(), {}, /FIT .* the nodes validators\(3\), executors\(1\), but the plan has validators\(3\)$/],
    [network().topologyWith((t) => t.stake(1, 7)), {}, /for validator-1 the stake 1000, but the plan has 7$/],
    [
      network().wallets(3),
      {},
      /FIT .* the wallets 8 with 800 tokens, alice \(500\), bob \(\), but the plan has 3 with 300 /,
    ],
    [network(), { nodeKind: "logos" }, /FIT --snapshot: the snapshot is of embedded nodes, but the plan has logos/],
    [network(), { nodeKind: "nomos" }, /FIT --snapshot: nomos nodes have no snapshots$/],
  ];
  for (const [builder, settings, text] of cases) assert.match(problemsOf(builder, settings), text);
});

test("a missing or damaged snapshot is refused during planning", () => {
  const manifestIn = (path: string) => join(path, "snapshot.json");
  const cases: [string, RegExp][] = [
    [join(folder.path, "nowhere"), /MISSING --snapshot: there is no snapshot at .*nowhere: it doesn't exist$/],
    [folder.path, /MISSING .* it has no snapshot\.json$/],
    [join(SAVED, "validator-0.tgz"), /MISSING .* it is not a folder$/],
    [copyOf((_, path) => rmSync(join(path, "validator-1.tgz"))), /DAMAGED .* validator-1\.tgz is missing$/],
    [copyOf((_, path) => truncateSync(join(path, "validator-1.tgz"), 100)), /DAMAGED .* was changed or cut off/],
    [copyOf((_, path) => truncateSync(manifestIn(path), 100)), /DAMAGED .* snapshot\.json can't be read/],
    [copyOf(({ states }) => Object.assign(states[0] ?? {}, { node: "../x" })), /DAMAGED .* invalid at states\.0\.node/],
    [copyOf(({ states }) => Object.assign(states[0] ?? {}, { node: "validator-9" })), /DAMAGED .* invalid at its top/],
    [copyOf((manifest) => Object.assign(manifest, { v: 2 })), /FIT .* has format 2, but this version reads format 1$/],
    [manifestIn(SAVED), /^accepted$/],
  ];
  for (const [snapshot, text] of cases) assert.match(problemsOf(network(), { snapshot }), text);
});

/**
 * Replaces the first node's archive with a new archive of the files in `names`, and updates the digest. `prepare`
 * creates those files in `cwd`.
 */
function withArchive(names: string[], prepare: (cwd: string) => void): string {
  return copyOf(({ states: [state] }, path) => {
    const file = join(path, "validator-0.tgz");
    prepare(path);
    create({ file, cwd: path, sync: true, preservePaths: true }, names);
    Object.assign(state ?? {}, { sha256: createHash("sha256").update(readFileSync(file)).digest("hex") });
  });
}

test("a snapshot with another version, another genesis or a bad archive ends the run before any node starts", async () => {
  const outside = join(folder.path, "outside");
  const leadsOut = withArchive([outside], () => writeFileSync(outside, ""));
  rmSync(outside);
  const cases: [string, RegExp][] = [
    [copyOf((manifest) => Object.assign(manifest, { version: "9.9" })), /FIT.* version 9\.9 saved the snapshot/s],
    [copyOf(({ chain }) => Object.assign(chain, { genesis: "00" })), /FIT .* has the genesis 00, but this network has/],
    [leadsOut, /DAMAGED .* can't be unpacked/],
    [withArchive(["state"], (cwd) => symlinkSync(folder.path, join(cwd, "state"))), /DAMAGED .* can't be unpacked/],
    [withArchive(["snapshot.json"], () => undefined), /DAMAGED .*node\.db: it doesn't exist/],
  ];
  for (const [path, text] of cases) {
    const { report, events } = await simulate(network().fromSnapshot(path).build(), { seed: SEED });
    assert.match(report.errors.map(({ code, message }) => `${code} ${message}`).join(), text);
    assert.ok(!events.some(({ type }) => type === "node.started"));
  }
  assert.ok(!existsSync(outside));
});
