/** A real queue and table, with a function in place of real runs, so that a test can try thousands of outcomes. */
import type { WrittenDocument } from "../../lib/plan/written.ts";
import { measure, scenarioOf } from "../../lib/search/runs/measure.ts";
import { Queue, type QueueOptions } from "../../lib/search/runs/queue.ts";
import { Table } from "../../lib/search/runs/table.ts";
import type { ShrinkOptions } from "../../lib/search/shrink/shrink.ts";
import { symptomOf, type Trial } from "../../lib/search/trial.ts";
import type { Job } from "../../lib/search/workers/protocol.ts";

const NEVER: AbortSignal = new AbortController().signal;

/** The search's time stands still until the test sets `session.seconds`. Deadlines never come. */
export function scriptedQueue(run: (job: Job) => Trial | Promise<Trial>, more: Partial<QueueOptions> = {}) {
  const workers = { run: async (job: Job) => await run(job) };
  const session = { workers, seconds: 0, interrupted: NEVER, within: () => NEVER };
  const queue = new Queue({ session, table: new Table(), jobs: 1, budgetMs: Infinity, isSimulated: false, ...more });
  return { queue, session };
}

type Scripted = Omit<ShrinkOptions, "measure"> & { run(document: WrittenDocument): Trial | Promise<Trial> };

/** Returns the options for a shrinker that calls `run` instead of starting real runs. */
export function shrinkingWith({ run, ...options }: Scripted): ShrinkOptions {
  const runJob = (job: Job) => (job.type === "document" ? run(job.document) : Promise.reject(new Error("no document")));
  const { queue } = scriptedQueue(runJob, { jobs: options.jobs });
  const symptom = symptomOf(options.failure);
  return {
    ...options,
    measure: (document, until, signal) =>
      measure(queue, {
        purpose: "shrink",
        scenario: scenarioOf({ type: "document", document }),
        symptom,
        until,
        signal,
      }),
  };
}
