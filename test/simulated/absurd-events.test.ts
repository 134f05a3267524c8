/**
 * The time and memory for judging, diagnosis and reporting must depend only on the number of events, not on how large
 * the numbers in them are.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { builtIn } from "../../lib/cli/registry.ts";
import { runCulprits } from "../../lib/expectations/diagnosis/culprits.ts";
import { foldHistory } from "../../lib/expectations/diagnosis/fold-history.ts";
import { lookUp } from "../../lib/expectations/diagnosis/lives.ts";
import type { RunEvent } from "../../lib/model/events/events.ts";
import { runData } from "../../lib/report/page/run-data.ts";
import { evidenceOf, recheck } from "../../lib/runner/record/recheck.ts";
import { unfinished } from "../../lib/runner/record/unfinished.ts";
import { ends, HUGE, rounds } from "../support/absurd.ts";
import { SLOW } from "../support/marks.ts";
import { repeats } from "../support/repeats.ts";
import {
  corrupt,
  divided,
  dropped,
  growing,
  mixed,
  notRecovered,
  operated,
  type Recorded,
  withheld,
} from "./recorded-runs.ts";

const { registry } = builtIn();
/**
 * The events that contain numbers from nodes. The fields in `OWN` and the window's slots come from the runner instead.
 */
const REPORTED =
  /^(?:block|finals|blend|peers|window)\.|^chain\.(?:view|logged)|^node\.(?:ready|mempool|metrics|restored)/;
const OWN = ["v", "seq", "t", "start", "askedAt"];

/** Returns a recorded run with the epoch data that only real nodes report. */
async function withEpochs(): Promise<Recorded> {
  const { plan, events } = await operated();
  const more = events.flatMap((event): RunEvent[] => {
    if (event.type === "chain.protocol")
      return [{ ...event, epochs: { slots: 10, countedSlots: 6, learningRate: 0.5 } }];
    if (event.type !== "block.seen") return [event];
    const { v, seq, t, node, block, slot, height } = event;
    const [at, toEpoch] = [{ v, seq, t, node }, Math.floor(slot / 10)];
    const providers = [{ provider: node, created: 1, active: toEpoch, withdrawn: null, nonce: 1 }];
    const estimates = [{ slot, fromEpoch: toEpoch - 1, toEpoch, before: 9, after: 9 }];
    return [
      event,
      { ...at, type: "block.used", block, gas: 9, bytes: 9, uncleSlots: [slot] },
      { ...at, type: "block.priced", block, execution: 1, storage: 1 },
      { ...at, type: "block.proposed", block, at: t, evicted: 1 },
      { ...at, type: "blend.seen", start: 1, slot, isCore: true, peers: 1, providers },
      { ...at, type: "chain.logged", loads: [{ height }], estimates },
    ];
  });
  return { plan, events: more.map((event, seq) => ({ ...event, seq })) };
}

/** Changes the numbers that nodes have reported, and returns the verdict. It also explains the run and makes its report. */
function judged(what: string, run: Recorded, change: (value: number, field: string, event: RunEvent) => number) {
  const events = run.events.map((event): RunEvent => {
    if (!REPORTED.test(event.type)) return event;
    const isOwn = (field: string) => OWN.includes(field) || (field === "slot" && event.type.startsWith("window."));
    return JSON.parse(JSON.stringify(event), (field, value) =>
      typeof value === "number" && !isOwn(field) ? change(value, field, event) : value,
    );
  });
  const { plan } = run;
  return ends(what, () => {
    const { verdict, expectations } = recheck({
      plan,
      events,
      registry,
      customs: { workloads: new Map(), expectations: new Map() },
    });
    for (const { summary } of expectations) assert.doesNotMatch(summary, /the judgement itself failed/);
    const history = foldHistory(evidenceOf(plan, events, registry));
    runCulprits(expectations, history);
    for (const name of ["validator-0", "transactions 1", "slot 9"]) lookUp(name, history);
    runData(
      { folder: import.meta.dirname, plan, events, report: { ...unfinished("cut off", events), expectations } },
      registry,
    );
    return verdict;
  });
}

for (const wrong of ["height", "slot"]) {
  test(`a run fails if each ${wrong} is far too high`, SLOW, async () => {
    for (const run of [await operated(), await withEpochs(), await dropped()]) {
      const verdict = judged(wrong, run, (value, field, { type }) =>
        field === wrong && value > 0 && ["block.seen", "chain.view"].includes(type) ? value + 10 ** 12 : value,
      );
      assert.equal(verdict, "failed");
    }
  });
}

for (const [name, record] of Object.entries({
  withEpochs,
  dropped,
  divided,
  notRecovered,
  corrupt,
  mixed,
  growing,
  withheld,
})) {
  test(`the run ${name} is judged and reported with absurd numbers`, SLOW, async () => {
    const run = await record();
    for (const [what, random] of rounds(name, repeats({ usual: 4, thorough: 10 }))) {
      const fields = random.pick([/height/i, /slot/i, /^(?!height|slot)/, /./]);
      const [share, by] = [random.pick([0.01, 0.3, 1]), random.pick(HUGE)];
      const from = random.pick([0, random.int(0, run.events.length)]);
      const absurd = random.pick<(value: number) => number>([
        (value) => value + by,
        (value) => value + by,
        () => random.pick([0, ...HUGE]),
      ]);
      judged(what, run, (value, field, { seq }) =>
        seq >= from && fields.test(field) && random.float() < share ? absurd(value) : value,
      );
    }
  });
}
