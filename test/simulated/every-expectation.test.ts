import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { getOrMake } from "../../lib/core/get-or-make.ts";
import { BUILT_IN_EXPECTATIONS } from "../../lib/expectations/built-in.ts";
import { lotteryOf } from "../../lib/model/node/node-kind.ts";
import type { Judgement, Outcome } from "../../lib/model/verdict.ts";
import { withOtherLimits } from "../../lib/plan/later-options.ts";
import { makeExpectations } from "../../lib/runner/components.ts";
import type { Conducted } from "../../lib/runner/record/judged.ts";
import { recheck } from "../../lib/runner/record/recheck.ts";
import { judgeAll } from "../../lib/runner/stages/judge.ts";
import { SLOW } from "../support/marks.ts";
import { optionsOf } from "../support/recording.ts";
import { registryOf } from "../support/simulate.ts";
import type { Recorded } from "./recorded-runs.ts";
import * as runs from "./recorded-runs.ts";

type Run = () => Promise<Recorded>;

/** A judgement that the expectation must make on a recorded run. */
interface Shown {
  readonly run: Run;
  /** Options that replace those of the run. */
  readonly options?: Readonly<Record<string, unknown>> | ((run: Recorded) => Readonly<Record<string, unknown>>);
  /**
   * A pattern that must match the check's summary or one of its findings. Its capture groups must be names or ids from
   * the run.
   */
  readonly says: RegExp;
}

/** Examples for one expectation. A string in place of an example explains why there is none. */
interface Row {
  readonly passes: Shown;
  readonly fails: Shown | string;
  readonly inconclusive: Shown | string;
  /**
   * A stricter limit to apply to the passing run, in the form of `recheck --set expectations.<name>.<option>=<value>`,
   * and the outcome that it must give.
   */
  readonly tighter: { readonly set: string; readonly value: string; readonly to: Outcome } | "it has no limit";
}

const PROBES = "it is inconclusive instead: chance decides whether the state is reached";

const ROWS: Readonly<Record<string, Row>> = {
  agreement: {
    passes: { run: runs.healthy, says: /5 nodes agree on every final block/ },
    fails: { run: runs.divided, says: /block ([0-9a-f]{64}) .* is final at height \d+ for (validator-\d)/ },
    inconclusive: { run: runs.stalledEarly, says: /final blocks were seen on 0 of 3 nodes/ },
    tighter: "it has no limit",
  },
  bench: {
    passes: { run: runs.benched, says: /of (validator-1) under load has a p95 of \d/ },
    fails: { run: runs.benched, options: { p95Ms: 0.001 }, says: /of (validator-1) when idle has a p95 of \d/ },
    inconclusive: { run: runs.quiet, says: /info of (validator-0) under load has 0 samples/ },
    tighter: { set: "p95Ms", value: "0.001", to: "failed" },
  },
  operations: {
    passes: { run: runs.operated, says: /^\d+ operations of \d+ kinds, (?:\d+) of \d+ valid transactions included/ },
    fails: {
      run: runs.operatedTwice,
      says: /^block ([0-9a-f]{64}) at height \d+ has the wrong transaction ([0-9a-f]{64})/,
    },
    inconclusive: { run: runs.quiet, says: /no node answered a transaction/ },
    tighter: "it has no limit",
  },
  "odd-requests": {
    passes: { run: runs.operated, says: /^\d+ of \d+ odd requests sent to 21 of 21 routes$/ },
    fails: { run: runs.erring, says: /^(validator-\d) answered \w+ \S+ \(.*\) with 503/ },
    inconclusive: { run: runs.quiet, says: /no odd request was sent/ },
    tighter: "it has no limit",
  },
  "test-peer": {
    passes: { run: runs.offered, says: /^1 of 1 offer tested$/ },
    fails: { run: runs.trusting, says: /^(validator-0) got a block whose leader's proof .* and took it/ },
    inconclusive: { run: runs.quiet, says: /the test peer offered nothing/ },
    tighter: "it has no limit",
  },
  promptness: {
    passes: { run: runs.quiet, says: /^a tip crossed a link \d+ times/ },
    fails: { run: runs.partlyWithheld, says: /^(validator-3) had block \w+ at height \d+ as its tip/ },
    inconclusive: "it is not judged instead",
    tighter: "it has no limit",
  },
  promql: {
    passes: { run: runs.queried, says: /it was 5 at worst/ },
    fails: {
      run: runs.queried,
      options: { rules: [{ query: "lag", op: "<", limit: 4, forMs: 3_000 }] },
      says: /lag{node="(validator-2)"} was 5 at \S+, after \S+ beyond the limit/,
    },
    inconclusive: {
      run: runs.queried,
      options: { rules: [{ query: "lag", op: "<", limit: 0, forMs: 600_000 }] },
      says: /it was observed for only/,
    },
    tighter: { set: "rules.0.forMs", value: "1", to: "failed" },
  },
  compatibility: {
    passes: { run: runs.mixed, says: /new accepted \d+ blocks of old, old accepted \d+ blocks of new/ },
    fails: { run: runs.incompatible, says: /^new \S+ doesn't accept the blocks of old .* first (validator-2) missed/ },
    inconclusive: { run: runs.quiet, says: /no second program was seen running/ },
    tighter: { set: "minAccepted", value: "1000", to: "inconclusive" },
  },
  "chain-rules": {
    passes: { run: runs.healthy, says: /^\d+ status reports, .* keep the rules/ },
    fails: { run: runs.hasty, says: /^(validator-2) had its last final block \d+ blocks? below its tip/ },
    inconclusive: "it is not judged instead",
    tighter: "it has no limit",
  },
  "clean-stop": {
    passes: { run: runs.healthy, says: /^\d+ clean stops, 5 at the end/ },
    fails: { run: runs.healthy, options: { withinMs: 100 }, says: /^(\w+-\d) took 150ms to stop after SIGTERM at \d/ },
    inconclusive: "it is not judged instead",
    tighter: { set: "withinMs", value: "100ms", to: "failed" },
  },
  conservation: {
    passes: { run: runs.healthy, says: /balances/ },
    fails: { run: runs.spentTwice, says: /transaction ([0-9a-f]{64}) in block ([0-9a-f]{64})/ },
    inconclusive: { run: runs.quiet, says: /no balance/ },
    tighter: "it has no limit",
  },
  convergence: {
    passes: { run: runs.healthy, says: /all nodes shared a chain again/ },
    fails: { run: runs.notRecovered, says: /(validator-3)/ },
    inconclusive: { run: runs.cutShort, says: /nothing to judge/ },
    tighter: { set: "withinMs", value: "0.001", to: "inconclusive" },
  },
  coverage: {
    passes: { run: runs.someSkipped, says: /^1 of 5 planned faults was skipped \(only 10s of the drive is left/ },
    fails: "skipped faults and outages are caused by the run or the machine, not by the network",
    inconclusive: {
      run: runs.allDown,
      says: /no node was up for 2\d(?:\.\d+)?s, from .*: the last node, (validator-2), ended: SIGKILL/,
    },
    tighter: { set: "maxSkippedPercent", value: "0", to: "inconclusive" },
  },
  "data-availability": {
    passes: { run: runs.corrupt, says: /blobs/ },
    fails: {
      run: runs.corrupt,
      options: { maxBadSharesPercent: 0 },
      says: /(validator-\d): \d+ shares? corrupt, starting with blob ([0-9a-f]{64}), share \d/,
    },
    inconclusive: { run: runs.quiet, says: /no channel was opened/ },
    tighter: { set: "maxBadSharesPercent", value: "0", to: "failed" },
  },
  divergence: {
    passes: { run: runs.divided, says: /block ([0-9a-f]{64}) is final at height \d+ for (validator-\d)/ },
    fails: PROBES,
    inconclusive: { run: runs.hardlyDivided, says: /./ },
    tighter: "it has no limit",
  },
  "fair-share": {
    passes: { run: runs.partlyWithheld, says: /by 4 leaders, each with a share that matches its stake/ },
    fails: { run: runs.withheld, says: /(validator-3) led 0 blocks/ },
    inconclusive: { run: runs.quiet, says: /too short to tell whether (validator-0)/ },
    tighter: { set: "falseAlarm", value: "0.99", to: "failed" },
  },
  "fault-recovery": {
    passes: { run: runs.healthy, says: /healed/ },
    fails: { run: runs.notRecovered, says: /pause of (validator-3)\) unhealed/ },
    inconclusive: { run: runs.quiet, says: /no fault was started/ },
    tighter: "it has no limit",
  },
  steps: {
    passes: { run: runs.stepped, says: /1 step passed/ },
    fails: { run: runs.misstepped, says: /step 1 .* last seen: (validator-0) has 1 peer/ },
    inconclusive: { run: runs.quiet, says: /no step ran/ },
    tighter: "it has no limit",
  },
  "keep-up": {
    passes: { run: runs.hiccup, says: /^3 nodes kept up: one was more than 2 blocks behind for/ },
    fails: { run: runs.notRecovered, says: /^(validator-3) stayed at height \d+ while others reached \d+/ },
    inconclusive: { run: runs.cutShort, says: /nothing to judge/ },
    tighter: { set: "withinMs", value: "1s", to: "failed" },
  },
  leadership: {
    passes: { run: runs.healthy, says: /^all 5 nodes with stake made blocks/ },
    fails: { run: runs.leaderless, says: /^(validator-2) made no block after its start/ },
    inconclusive: "it is not judged instead",
    tighter: "it has no limit",
  },
  ledger: {
    passes: { run: runs.healthy, says: /blocks with \d+ transactions replayed, and \d+ answers of 5 nodes/ },
    fails: { run: runs.spentTwice, says: /(validator-\d) accepted block ([0-9a-f]{64}) .* had already spent/ },
    inconclusive: "it is not judged instead",
    tighter: "it has no limit",
  },
  liveness: {
    passes: { run: runs.healthy, says: /blocks in \d+ slots/ },
    fails: { run: runs.stalled, says: /no block in slots \d+ to \d+/ },
    inconclusive: { run: runs.quiet, says: /too short to tell/ },
    tighter: { set: "falseAlarm", value: "0.999999", to: "failed" },
  },
  "log-errors": {
    passes: { run: runs.complaining, says: /^\d+ errors of (validator-1), first at \S+: could not compact/ },
    fails: { run: runs.complaining, options: { failOnUnusual: true }, says: /^\d+ errors of (validator-1)/ },
    inconclusive: "it is not judged instead",
    tighter: { set: "failOnUnusual", value: "true", to: "failed" },
  },
  logs: {
    passes: { run: runs.healthy, says: /all satisfied/ },
    fails: {
      run: runs.healthy,
      options: { rules: [{ pattern: "panic", flags: "", must: true, nodes: ["validator-2"] }] },
      says: /the log of (validator-2) never matches/,
    },
    inconclusive: {
      run: runs.quiet,
      options: { rules: [{ pattern: "panic", flags: "", must: false, nodes: null }] },
      says: /no log was searched/,
    },
    tighter: { set: "rules.0.must", value: "true", to: "failed" },
  },
  "no-contradiction": {
    passes: { run: runs.healthy, says: /with no contradiction/ },
    fails: {
      run: runs.equivocated,
      says: /(validator-2) signed 2 blocks for slot \d+: ([0-9a-f]{64}) at height \d+.*; ([0-9a-f]{64}) at height/,
    },
    inconclusive: { run: runs.cutShort, says: /no node reported its chain/ },
    tighter: "it has no limit",
  },
  "no-unexpected-exit": {
    passes: { run: runs.hiccup, says: /all caused by the run/ },
    fails: { run: runs.dead, says: /(validator-3), start 1, ended at 40s: SIGSEGV/ },
    inconclusive: { run: runs.cutShort, says: /./ },
    tighter: { set: "maxSilenceMs", value: "1s", to: "failed" },
  },
  propagation: {
    passes: { run: runs.partlyWithheld, says: /every leader was heard: \d+ blocks in the chain, and \d+ rivals/ },
    fails: { run: runs.withheld, says: /block ([0-9a-f]{64}) of (validator-3) in slot \d+ is not in the chain/ },
    inconclusive: { run: runs.cutShort, says: /nothing to judge/ },
    tighter: { set: "maxLostPercent", value: "0", to: "failed" },
  },
  resources: {
    passes: { run: runs.measured, says: /(validator-\d) used [\d.]+ MiB resident/ },
    fails: {
      run: runs.measured,
      // A limit just below the memory use of the larger node.
      options: ({ events }) => ({
        maxResidentMiB: mostResidentMiB(events) - 0.01,
        maxCpuPercent: null,
        maxPrivateMiB: null,
      }),
      says: /^(validator-\d) used [\d.]+ MiB resident, at most [\d.]+ allowed$/,
    },
    inconclusive: { run: runs.healthy, says: /the backend doesn't report the nodes' resource use/ },
    tighter: { set: "maxResidentMiB", value: "1", to: "failed" },
  },
  growth: {
    passes: { run: runs.growing, says: /gained at most \d+(?:\.\d)? KiB of memory per block/ },
    fails: { run: runs.growing, options: { maxMemoryKiBPerBlock: 1 }, says: /^the memory of (validator-0) grew/ },
    inconclusive: { run: runs.healthy, says: /the backend doesn't report the nodes' resource use/ },
    tighter: { set: "maxMemoryKiBPerBlock", value: "1", to: "failed" },
  },
  sometimes: {
    passes: { run: runs.healthy, says: /waiting: / },
    fails: PROBES,
    inconclusive: {
      run: runs.healthy,
      options: { states: [{ name: "crowd", state: "mempool", least: 10_000 }] },
      says: /crowd: never 10000 or more transactions waiting/,
    },
    tighter: { set: "states.0.least", value: "10000", to: "inconclusive" },
  },
  thresholds: {
    passes: { run: runs.healthy, says: /agreement\.highestFinal > 20: it was \d+/ },
    fails: {
      run: runs.healthy,
      options: { limits: [{ subject: "max(consensus_tip_height)", op: "<", limit: 10 }] },
      says: /max\(consensus_tip_height\) < 10: it was \d+ on (validator-0), /,
    },
    inconclusive: {
      run: runs.healthy,
      options: { limits: [{ subject: "max(mempool_transactions_pending)", op: "<", limit: 10 }] },
      says: /(validator-0), .* did not report it/,
    },
    tighter: { set: "limits.0.limit", value: "1000000", to: "failed" },
  },
  "transaction-limit": {
    passes: { run: runs.searched, says: /transactions per block/ },
    fails: { run: runs.searched, options: { withinMs: 1 }, says: /at least 3 are required/ },
    inconclusive: { run: runs.quiet, says: /the plan doesn't search for a limit/ },
    tighter: { set: "withinMs", value: "1", to: "failed" },
  },
  "transaction-throughput": {
    passes: { run: runs.healthy, says: /transactions included during the drive, [\d.]+ per block/ },
    fails: { run: runs.healthy, options: { atLeast: 10 }, says: /at least 10 needed/ },
    inconclusive: { run: runs.quiet, options: { atLeast: 1 }, says: /no transaction was sent/ },
    tighter: { set: "atLeast", value: "10", to: "failed" },
  },
  "transaction-inclusion": {
    passes: { run: runs.healthy, says: /100 %/ },
    fails: { run: runs.dropped, says: /([0-9a-f]{64}).*(validator-1)/ },
    inconclusive: { run: runs.quiet, says: /no transaction was sent/ },
    tighter: { set: "p99Ms", value: "1", to: "failed" },
  },
};

/** The check judges memory only within the judged window, and a node's memory can still grow after it. */
function mostResidentMiB(events: Recorded["events"]): number {
  const [opened, closed] = ["window.opened", "window.closed"].map((end) =>
    events.findIndex(({ type }) => type === end),
  );
  const looks = events.slice(opened, closed).filter((event) => event.type === "node.usage");
  return Math.max(...looks.map(({ residentBytes }) => residentBytes)) / 1024 ** 2;
}

const registry = registryOf([]);

/** Judges a run by one kind of expectation, with the run's options or with others. */
async function judgement(kind: string, { run, options }: Shown): Promise<{ recorded: Recorded; judged: Judgement }> {
  const recorded = await run();
  const planned = recorded.plan.expectations.find((component) => component.kind === kind);
  const changed = typeof options === "function" ? options(recorded) : options;
  const component = {
    kind,
    name: kind,
    options: { ...planned?.options, ...changed } as Recorded["plan"]["expectations"][number]["options"],
    custom: false,
  };
  // Only the thresholds check looks at the results of other checks.
  const others = kind === "thresholds" ? recorded.plan.expectations.filter(({ name }) => name !== kind) : [];
  const plan = { ...recorded.plan, expectations: [...others, component] };
  const expectations = makeExpectations(plan, registry, { workloads: new Map(), expectations: new Map() });
  const nodeKind = registry.nodeKinds.get(plan.nodeKind)!;
  const occupancy = lotteryOf(nodeKind, plan);
  const all = judgeAll(expectations, { plan, events: recorded.events, occupancy }, { emit: () => undefined });
  return { recorded, judged: all.find((one) => one.kind === kind)! };
}

async function shows(kind: string, outcome: Outcome, shown: Shown): Promise<void> {
  const { recorded, judged } = await judgement(kind, shown);
  const told = [judged.summary, ...judged.findings];
  assert.equal(judged.outcome, outcome, told.join("\n"));
  const found = told.map((text) => shown.says.exec(text)).find((match) => match !== null);
  assert.ok(found, `${shown.says} is not in\n${told.join("\n")}`);
  const text = JSON.stringify(recorded.events);
  for (const name of found.slice(1)) assert.ok(text.includes(`"${name}"`), `${name} doesn't occur in the run`);
}

const again = ({ plan, events }: Recorded): Conducted =>
  recheck({ plan, events, registry, customs: { workloads: new Map(), expectations: new Map() } });

/** Rechecks with the recorded limits, which all expectations of a run share. */
const unchanged = new WeakMap<Recorded, Conducted>();

test("each built-in expectation has a row in this file's table, or a test file of its own", () => {
  const hasFile = (kind: string) => existsSync(join(import.meta.dirname, `../unit/expectations/${kind}.test.ts`));
  const untested = [...BUILT_IN_EXPECTATIONS.keys()].filter((kind) => !(kind in ROWS) && !hasFile(kind));
  assert.deepEqual(untested, []);
  const silent = Object.entries(ROWS).filter(([, { fails }]) => typeof fails === "string");
  assert.deepEqual(
    silent.map(([kind]) => kind),
    ["coverage", "divergence", "sometimes"],
    "all others can fail",
  );
  for (const [kind, { tighter }] of Object.entries(ROWS)) {
    const limits = Object.keys(BUILT_IN_EXPECTATIONS.get(kind)?.options.entries ?? {});
    // `falseAlarm` doesn't count as a limit, because no value of it makes a healthy run fail these checks.
    const hasLimit = limits.some((option) => option !== "falseAlarm");
    assert.ok(
      tighter === "it has no limit" ? !hasLimit : limits.length > 0,
      `${kind} has ${limits.join(", ") || "no option"}`,
    );
  }
});

test("each built-in expectation is listed under its own kind", () => {
  for (const [key, { kind }] of BUILT_IN_EXPECTATIONS) assert.equal(kind, key);
});

for (const [kind, { passes, fails, inconclusive, tighter }] of Object.entries(ROWS)) {
  test(`the expectation ${kind} passes`, SLOW, () => shows(kind, "passed", passes));
  if (typeof fails !== "string") test(`${kind} fails and names the cause`, SLOW, () => shows(kind, "failed", fails));
  if (typeof inconclusive !== "string") {
    test(`${kind} is inconclusive without enough evidence`, SLOW, () => shows(kind, "inconclusive", inconclusive));
  }
  if (tighter !== "it has no limit") {
    test(`a recheck of ${kind} with a stricter limit is ${tighter.to}`, SLOW, async () => {
      const recorded = await passes.run();
      const path = `expectations.${kind}.${tighter.set}`;
      const sets = [{ path, value: tighter.value, at: `--set ${path}=${tighter.value}` }];
      const outcomeOf = (checked: Conducted) => checked.expectations.find((one) => one.kind === kind);
      assert.equal(outcomeOf(getOrMake(unchanged, recorded, again))?.outcome, "passed");
      const checked = again({ ...recorded, plan: withOtherLimits(recorded.plan, sets, registry) });
      assert.equal(outcomeOf(checked)?.outcome, tighter.to, outcomeOf(checked)?.summary);
      assert.ok(["failed", "inconclusive"].includes(checked.verdict));
    });
  }
  test(`thresholds can limit every numeric metric of the check ${kind}`, SLOW, async () => {
    const { recorded, judged } = await judgement(kind, passes);
    const component = recorded.plan.expectations.find((one) => one.kind === kind);
    if (!component || kind === "thresholds") return;
    const expectation = BUILT_IN_EXPECTATIONS.get(kind);
    const declared = expectation?.results?.figures?.(optionsOf(expectation, component.options)) ?? [];
    const numbers = Object.entries(judged.figures).filter(([, value]) => typeof value === "number");
    const missing = numbers.map(([name]) => name).filter((name) => !declared.includes(name));
    assert.deepEqual(missing, [], "thresholds can't limit these");
  });
}
