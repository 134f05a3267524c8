/** Measures how often a scenario shows a symptom on a build. All investigations use this. */
import type { WrittenDocument } from "../../plan/written.ts";
import { asError, type StoppingRule, type Symptom, type Tally, type Trial, tallyOf } from "../trial.ts";
import type { Job } from "../workers/protocol.ts";
import type { Purpose, Side } from "./entries.ts";
import type { Queue, Request, Turn } from "./queue.ts";
import { idOf, type Scenario } from "./table.ts";

export interface Measurement {
  readonly purpose: Purpose;
  readonly scenario: Scenario;
  /** The build under test by default. */
  readonly side?: Side;
  readonly symptom: Symptom;
  readonly until: StoppingRule;
  /** Ends the measurement and its runs. */
  readonly signal?: AbortSignal | undefined;
  /** The priority of the measurement's finding. The lowest rank goes first. */
  readonly rank?: number | undefined;
  /** Set if runs that confirm a bug are to wait for the first round of trials. */
  readonly mayWait?: boolean | undefined;
  readonly keeps?: Request["keeps"];
  readonly onRefusal?: Request["onRefusal"];
}

/**
 * Counts the runs that the table already has, and asks the queue only for the missing ones. Measurements of one
 * scenario share their runs. If the budget ends first, it returns the tally so far.
 */
export async function measure(queue: Queue, measurement: Measurement): Promise<Tally> {
  const { purpose, scenario, side = "new", symptom, until, signal, keeps, onRefusal = asError } = measurement;
  const { rank = scenario.isShort ? -1 : 0, mayWait } = measurement;
  const results = () => queue.table.resultsOf(scenario, side);
  const tally = () => tallyOf(results(), symptom);
  const isSame = ({ scenario: other, side: its }: Request) => its === side && "id" in other && other.id === scenario.id;
  const running = () => queue.running.filter(({ request }) => isSame(request)).length;
  const wants = () => {
    const wanted = until(tally());
    return wanted <= 0 ? "no" : wanted > running() ? "now" : "later";
  };
  const make = async (granted: Turn) => {
    using turn = granted;
    const job = scenario.jobFor(side, results().length + running() + 1);
    await turn.run({ job, side, scenario, keeps, onRefusal });
  };
  const own: Promise<void>[] = [];
  while (wants() !== "no") {
    const turn = await queue.turn(purpose, { signal, wants, rank, mayWait });
    if (!turn) break;
    const run = make(turn);
    own.push(run);
    queue.spawn(run);
  }
  // An error ends all measurements, and `finish` of the queue throws it.
  await Promise.allSettled(own);
  return tally();
}

/** Returns a scenario that uses the same job for every run. */
export function scenarioOf(job: Extract<Job, { document: WrittenDocument }>, trial?: number): Scenario {
  return { id: idOf(job), jobFor: () => job, trial };
}

/** Returns a stopping rule that asks for this many runs, whatever they show. */
export const times =
  (count: number): StoppingRule =>
  ({ tries }) =>
    count - tries;

/** Like `times`, but asks for no more runs once they aren't wanted. */
export const timesWhile =
  (count: number, isWanted: () => boolean): StoppingRule =>
  (tally) =>
    isWanted() ? times(count)(tally) : 0;

/** Returns the results of a measurement's runs, for a caller that needs more than their tally. */
export async function resultsOf(queue: Queue, measurement: Measurement): Promise<readonly Trial[]> {
  await measure(queue, measurement);
  return queue.table.resultsOf(measurement.scenario, measurement.side ?? "new");
}
