import { join } from "node:path";
import * as v from "valibot";
import { CodedError, errorText, systemCode } from "../../core/errors.ts";
import { readRegular } from "../../host/run-folder/regular-file.ts";
import { announceError } from "../../host/runtime/caught-errors.ts";
import { permissionError } from "../../host/runtime/permission.ts";
import type { InventorySummary } from "../../model/backend/inventory.ts";
import { EVENT_SCHEMAS, type EventData } from "../../model/events/events.ts";
import { RESTORE } from "../../model/evidence/stream/event-reader.ts";
import { withQuoted } from "../../model/evidence/stream/migration.ts";
import type { FoundProgram } from "../../model/node/node-program.ts";
import { type Fitted, FittedSchema } from "../../model/plan.ts";
import type { Verdict } from "../../model/verdict.ts";
import type { Forecast } from "../../model/workload.ts";
import type { TestFields } from "../../scenario/suite/outcome.ts";
import { scenarioError } from "../own-error-text.ts";
import { STAGES, type StageTiming } from "../stage-runner.ts";
import type { JudgedExpectation } from "./judged.ts";

/** An error that ended a run, or one from its teardown. */
export type ReportedError = Readonly<EventData<"error">>;

/** Describes an error for the report. */
export function describeError(thrown: unknown, stage: string): ReportedError {
  announceError(thrown);
  const error = thrown instanceof CodedError ? thrown : (permissionError(thrown) ?? scenarioError(thrown));
  if (error)
    return {
      code: error.code,
      message: error.message,
      hint: error.hint ?? null,
      stage,
      ...(error.quoted?.length && { quoted: [...error.quoted] }),
    };
  return { code: "NR-CORE-INTERNAL", message: errorText(thrown), hint: null, stage };
}

/** The document `run.json`. */
export interface RunReport extends TestFields {
  /** The version of this format. */
  readonly v: 1;
  /** The id of the run, which commands such as `why` take. */
  readonly runId: string;
  /** The scenario's name. */
  readonly name: string;
  /** The result of the whole run. */
  readonly verdict: Verdict;
  /** Reason for the verdict, in one sentence. */
  readonly why: string;
  /** The checks that gave the run its verdict; empty if it passed. {@link readReport} adds it to older reports. */
  readonly decidedBy?: readonly string[] | undefined;
  /** Start time, in ISO 8601. */
  readonly startedAt: string;
  /** End time, in ISO 8601. */
  readonly endedAt: string;
  /** The time that passed for the nodes, in ms. Only a run on the fast clock has it. */
  readonly fastClockMs?: number | undefined;
  /** The seed of all random choices. */
  readonly seed: string;
  /** The backend that the nodes ran on. */
  readonly deployer: string;
  /** The kind of the nodes. The embedded node is stored as `reference`. */
  readonly nodeKind: string;
  /** The nodes' program. Absent if they are custom or attached, or if it wasn't found. */
  readonly nodeProgram?: FoundProgram | undefined;
  /** The changes that fitted the scenario to its nodes. Absent if there are none. */
  readonly fitted?: readonly Fitted[] | undefined;
  /** `default` or `fast`. */
  readonly profile: string;
  /** Runs of the same plan have the same digest. */
  readonly planDigest: string;
  /** The build of nomos-run that made the run. */
  readonly build: string;
  /** What the plan predicted for a healthy network. */
  readonly forecast: Forecast;
  /** The judgement of each check. */
  readonly expectations: readonly JudgedExpectation[];
  /** The stages that the run went through, with their times. */
  readonly stages: readonly StageTiming[];
  /** What the run created, and what is left of it. */
  readonly inventory: InventorySummary;
  /** True if the nodes were left up on request. */
  readonly kept: boolean;
  /** Time at which `down` removed nodes that were left up, in ISO 8601. `inventory` then counts them as removed. */
  readonly takenDownAt?: string | undefined;
  /** The errors that the run met. */
  readonly errors: readonly ReportedError[];
  /** Number of lines and SHA-256 of `events.ndjson`. */
  readonly events: EventData<"run.ended">;
}

const count = v.pipe(v.number(), v.integer(), v.minValue(0));
const text = v.string();

const forecast = v.object({
  p: v.number(),
  blockIntervalMs: v.number(),
  windowSlots: v.number(),
  driveSlots: v.number(),
  settleSlots: v.number(),
  expectedBlocks: v.number(),
  minimumBlocks: v.number(),
  powerAtHalfSpeed: v.number(),
  shortestWindowSlots: v.number(),
  naturalConflict: v.number(),
});

const inventoryItem = v.object({
  kind: v.picklist(["process", "container", "network", "volume", "kubernetes", "filter", "socket", "file"]),
  id: text,
  name: text,
  by: v.picklist(["run", "fault", "guardian", "foreign"]),
  removed: v.boolean(),
  removedBy: v.exactOptional(v.literal("foreign")),
});

/** Schema of `run.json`. It is published, and used to read recorded runs. */
export const RunReportSchema = v.object({
  v: v.literal(1),
  runId: text,
  name: text,
  title: v.optional(text),
  tags: v.optional(v.array(text)),
  expectedFailure: v.optional(v.object({ reason: text, expectations: v.optional(v.array(text)) })),
  verdict: EVENT_SCHEMAS["run.verdict"].entries.verdict,
  why: text,
  decidedBy: v.optional(v.array(text)),
  startedAt: text,
  endedAt: text,
  fastClockMs: v.optional(count),
  seed: text,
  deployer: text,
  nodeKind: text,
  nodeProgram: v.optional(
    v.object({
      program: text,
      version: text,
      isUntried: v.optional(v.boolean()),
      proofs: v.optional(v.literal("dev")),
    }),
  ),
  fitted: v.optional(v.array(FittedSchema)),
  profile: text,
  planDigest: text,
  build: text,
  forecast,
  expectations: v.array(EVENT_SCHEMAS["expectation.judged"]),
  stages: v.array(
    v.object({
      stage: v.picklist(STAGES),
      outcome: EVENT_SCHEMAS["stage.ended"].entries.outcome,
      startedAt: v.number(),
      ms: v.number(),
    }),
  ),
  inventory: v.object({ created: count, removed: count, items: v.array(inventoryItem) }),
  kept: v.boolean(),
  takenDownAt: v.optional(text),
  errors: v.array(EVENT_SCHEMAS.error),
  events: v.object({ count, sha256: text }),
}) satisfies v.GenericSchema<unknown, RunReport>;

/**
 * Reads the `run.json` of a run folder. Returns null if there is none, because the run is in progress or was killed.
 * @throws CodedError NR-EVIDENCE-ALTERED if this version can't parse it
 */
export function readReport(folder: string): RunReport | null {
  const at = join(folder, "run.json");
  const value = readRunFile(at);
  if (value === undefined) return null;
  const report = v.safeParse(RunReportSchema, value);
  if (report.success) {
    const { decidedBy = deciding(report.output), errors } = report.output;
    return { ...report.output, decidedBy, errors: errors.map(withQuoted) };
  }
  const [issue] = report.issues;
  throw alteredError(`${v.getDotPath(issue) ?? "it"} is ${issue.received}, not ${issue.expected}`, at);
}

/** Returns the names of the expectations that gave a run its verdict. */
export function deciding({ verdict, expectations }: Pick<RunReport, "verdict" | "expectations">): readonly string[] {
  const decisive = expectations.filter(({ outcome }) => outcome === verdict && outcome !== "passed");
  return decisive.map(({ expectation }) => expectation);
}

/** Reads a JSON file of a run folder; returns undefined if it doesn't exist. */
export function readRunFile(path: string): unknown {
  try {
    return JSON.parse(readRegular(path));
  } catch (cause) {
    if (systemCode(cause) === "ENOENT") return undefined;
    throw cause instanceof SyntaxError ? alteredError("the file is not JSON", path, cause) : cause;
  }
}

/** Creates the error for a file in a run folder that was changed after the run. */
export function alteredError(message: string, at: string, cause?: unknown): CodedError {
  return new CodedError("NR-EVIDENCE-ALTERED", message, { at, hint: RESTORE, cause });
}
