import * as v from "valibot";
import { hasTrait } from "../../expectations/built-in.ts";
import { readSubject } from "../../expectations/judging/threshold.ts";
import type { Plan } from "../../model/plan.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { unsupported } from "../real/restrictions.ts";
import type { Tracing } from "../real/tracing.ts";
import { type Dialect, isAbleTo, isWhole } from "./dialect.ts";
import { type LogosProgram, PROGRAM } from "./program.ts";
import { describeFiles } from "./unknown/new-fields.ts";

/** The features that a plan needs and this release lacks. */
export interface ReleaseLimits {
  readonly validationErrors: readonly ValidationError[];
  readonly warnings: readonly ValidationError[];
}

const NEWER = "use release 0.2.1 or later";

/** Finds the parts of a plan that this release of the program can't run, and warns of evidence that will be missing. */
export function releaseLimits(
  plan: Plan,
  program: Pick<LogosProgram, "version" | "dialect" | "metricsForm" | "treatedAs" | "newFields">,
  { metricsUrl }: Tracing,
): ReleaseLimits {
  const release = `${PROGRAM} ${program.version}`;
  // Check for mining support only if nomos-run writes the deployment file itself. For a build from a checkout, the
  // checkout's template shows whether it can mine.
  const lacking = isWhole(program.dialect) ? miningValidationErrors(plan, program.dialect, release) : [];
  if (plan.chain?.settings?.blockTransactions && !isAbleTo(program.dialect, "eras")) {
    const message = `chainWith sets blockTransactions, but nomos-run can't change that limit for ${release}`;
    const hint = "Remove the setting, or use release 0.4.0 or later with --node-bin alone.";
    lacking.push(unsupported("chain.settings.blockTransactions", message, hint));
  }
  const warnings = untriedWarnings(program, release);
  if (program.metricsForm !== null) return { validationErrors: lacking, warnings };
  const lack = `${release} accepts no known setting for pushing metrics over HTTP`;
  const needs = [...thresholdValidationErrors(plan, lack), ...urlValidationErrors(plan, metricsUrl, lack)];
  const warning = unsupported("nodeKind", `${lack}, so the run records none`, `To get the nodes' metrics, ${NEWER}.`);
  return { validationErrors: [...lacking, ...needs], warnings: needs.length === 0 ? [...warnings, warning] : warnings };
}

function miningValidationErrors({ chain }: Plan, { abilities }: Dialect, release: string): ValidationError[] {
  if (!chain?.mining || abilities.includes("mining")) return [];
  const hint = "Remove mining from chainWith, or use release 0.3.0 or later.";
  return [unsupported("chain.mining", `chainWith sets mining, but ${release} can't mine rewards`, hint)];
}

function untriedWarnings(
  { treatedAs, newFields }: Pick<LogosProgram, "treatedAs" | "newFields">,
  release: string,
): ValidationError[] {
  if (treatedAs === undefined) return [];
  const message = `${release} is untried: it accepts ${describeFiles(treatedAs, newFields)}, so the run treats it like that release`;
  return [unsupported("nodeKind", message, "nomos-run doctor --node-bin FILE shows where it differs.")];
}

const thresholdsSchema = v.object({ limits: v.array(v.object({ subject: v.string() })) });

function thresholdValidationErrors({ expectations }: Plan, lack: string): ValidationError[] {
  return expectations.flatMap(({ kind, name, options, custom }) => {
    if (!hasTrait("limitsMetrics")({ kind, custom }) || !v.is(thresholdsSchema, options)) return [];
    return options.limits.flatMap(({ subject }, i) => {
      const read = readSubject(subject);
      if (!("kind" in read) || read.kind !== "metric") return [];
      const message = `the threshold on ${subject} needs the nodes' metrics, but ${lack}`;
      return unsupported(`expectations.${name}.options.limits.${i}`, message, `Remove the threshold, or ${NEWER}.`);
    });
  });
}

function urlValidationErrors({ observability }: Plan, url: string | undefined, lack: string): ValidationError[] {
  if (url === undefined) return [];
  const message = `the nodes should push their metrics to ${url}, but ${lack}`;
  return url === observability?.metricsOtlpIngestUrl
    ? [unsupported("observability.metricsOtlpIngestUrl", message, `Remove the URL, or ${NEWER}.`)]
    : [unsupported("nodeKind", message, `Unset NOMOS_OTLP_METRICS_ENDPOINT, or ${NEWER}.`)];
}
