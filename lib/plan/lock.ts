import * as v from "valibot";
import { digestOf } from "../core/canonical-json.ts";
import { CodedError } from "../core/errors.ts";
import type { Secrets } from "../core/secrets.ts";
import { type Plan, PlanSchema } from "../model/plan.ts";

/** The schema of {@link LockEnvironment}. */
export const lockEnvironment = v.object({
  /** Build id stamped into the executable. */
  build: v.string(),
  /** Digest of the scenario file that defines custom workloads and expectations; null if the plan has no file. */
  scenarioDigest: v.nullable(v.string()),
  /** Path of that file: `/absolute/path.scenario.ts#name`, without `#name` for the default export. */
  scenario: v.optional(v.string()),
  /** Like `scenario`, but for the file's copy in the run folder, and relative to that folder. */
  sources: v.optional(v.string()),
  /** Digests of the files in `sources/`. `prune` uses them to detect added and edited files. */
  sourceDigests: v.optional(v.array(v.string())),
  /** The secret variables that the scenario's code reads, by name. A replay needs them again. */
  variables: v.optional(v.array(v.string())),
  /** The command line that repeats the run, in the folder where it was started. */
  command: v.optional(v.string()),
  /** When the run folder was made, in ISO 8601. This is the real time in a simulation too. */
  madeAt: v.optional(v.string()),
  /** Digests of container images, by the requested name. */
  images: v.optional(v.record(v.string(), v.string())),
});
/** Metadata about a run that isn't part of its plan. */
export type LockEnvironment = v.InferOutput<typeof lockEnvironment>;

const lockSchema = v.object({ plan: v.unknown(), digest: v.string(), environment: lockEnvironment });

/** The content of `plan.lock.json`. The digest covers the plan's canonical JSON, but not the metadata about the run. */
export interface PlanLock {
  readonly plan: Plan;
  readonly digest: string;
  readonly environment: LockEnvironment;
}

export function lockPlan(plan: Plan, environment: LockEnvironment): PlanLock {
  return { plan, digest: digestOf(plan), environment };
}

/** Returns a plan with placeholders for its secrets. The digest covers the placeholders, so it reveals no secret. */
export function withoutSecretsIn<Resolved extends Pick<PlanLock, "plan" | "digest">>(
  resolved: Resolved,
  { hide }: Secrets,
): Resolved {
  const plan = hide(resolved.plan);
  return plan === resolved.plan ? resolved : { ...resolved, plan, digest: digestOf(plan) };
}

/**
 * Parses the content of a `plan.lock.json`.
 * @param value the parsed JSON
 * @param at the file, for messages
 * @throws CodedError NR-PLAN-LOCK-FOREIGN if this version can't read it, NR-PLAN-LOCK-ALTERED if the plan doesn't match
 *   its digest
 */
export function readLock(value: unknown, at: string): PlanLock {
  const lock = v.safeParse(lockSchema, value);
  if (!lock.success) throw foreign(at, lock.issues);
  const { digest, environment } = lock.output;
  const actual = digestOf(lock.output.plan);
  if (actual !== digest) {
    throw new CodedError("NR-PLAN-LOCK-ALTERED", `the plan's digest is ${actual}, but its lock says ${digest}`, {
      at,
      hint: "Restore the file that the run wrote. To change the plan, use --set.",
    });
  }
  const plan = v.safeParse(PlanSchema, lock.output.plan);
  if (!plan.success) throw foreign(at, plan.issues);
  if (digestOf(plan.output) !== digest) {
    throw new CodedError("NR-PLAN-LOCK-FOREIGN", "the plan has fields that this version doesn't know", {
      at,
      hint: "Use the nomos-run version that wrote it.",
    });
  }
  return { plan: plan.output, digest, environment };
}

function foreign(at: string, issues: readonly v.BaseIssue<unknown>[]): CodedError {
  const [issue] = issues;
  const field = issue ? v.getDotPath(issue) : null;
  const place = field === null ? "" : `${field}: `;
  const message = `this is not a plan lock: ${place}expected ${issue?.expected ?? "something else"}, got ${issue?.received ?? "something malformed"}`;
  return new CodedError("NR-PLAN-LOCK-FOREIGN", message, { at, hint: "Use the plan.lock.json of a run folder." });
}
