import { isDeepStrictEqual } from "node:util";
import { CodedError, must } from "../../../core/errors.ts";
import { wallNow } from "../../../host/machine/system-clock.ts";
import type { PreparedNodes, PrepareRequest } from "../../../model/node/node-program.ts";
import type { Plan } from "../../../model/plan.ts";
import { isWorkloadThat } from "../../../model/traits.ts";
import type { ValidationError } from "../../../model/validation-error.ts";
import { readEnvironment } from "../../../plan/environment.ts";
import type { Variables } from "../../real/ask-program.ts";
import { unsupported } from "../../real/restrictions.ts";
import { type Tracing, tracingOf } from "../../real/tracing.ts";
import { type Build, findBuilds, labelOf } from "../builds.ts";
import { isAbleTo, type NodeDialect } from "../dialect.ts";
import { contradictsItself } from "../generations/v0.4/dialects.ts";
import { findProgram } from "../program.ts";
import { type CopyTools, chooseProofs } from "../proofs.ts";
import { type ReleaseLimits, releaseLimits } from "../release-limits.ts";
import { logosSource, usualPlace } from "../source.ts";
import { entriesOf, parseYaml, valueAt } from "../unknown/document.ts";
import { finishedLimits, unknownBuildValidationErrors } from "../unknown/limits.ts";
import { bindLogos } from "./bind.ts";
import type { ChainFiles } from "./definition.ts";
import { finishedFileValidationErrors, logosChainValidationErrors, logosPatchValidationErrors } from "./patches.ts";

const HINT = "Use programs of one chain, such as two releases from 0.3.1 to 0.4.4, or test each in its own run.";

/**
 * Refuses programs whose configuration files show that they can't share a chain with the first program. Other
 * incompatibilities show only during a run.
 */
function chainValidationErrors([first, ...others]: readonly Build[]): ValidationError[] {
  return others.flatMap((other) => {
    const reason = first && differenceOf(first.sample, other.sample);
    if (!reason) return [];
    const message = `${labelOf(first)} and ${labelOf(other)} can't share a chain: ${reason}`;
    return unsupported(`programs.${other.named?.name}`, message, HINT);
  });
}

/** One build must know eras. An older one may run beside it, so that a scenario can upgrade nodes before an era. */
function eraValidationErrors({ chain }: Plan, builds: readonly Build[]): ValidationError[] {
  const torn = chain?.eras?.find(contradictsItself);
  if (torn) {
    const message = `the patch of the era of epoch ${torn.epoch} contradicts one of that era's options`;
    return [{ code: "NR-PLAN-VALUE", path: "chain.eras", message, hint: "Set each parameter only once." }];
  }
  if (!chain?.eras || builds.some(({ dialect }) => isAbleTo(dialect, "eras"))) return [];
  const message = `chainWith sets eras, but nomos-run can't schedule any for ${builds.map(labelOf).join(" and ")}`;
  return [
    unsupported(
      "chain.eras",
      message,
      "Remove eras from chainWith, or use release 0.4.0 or later with --node-bin alone.",
    ),
  ];
}

/**
 * Refuses traffic that the run signs itself on a chain that leaves an older generation's rules. Such a transaction is
 * valid only on one side of the boundary, so its loss would be blamed on the nodes.
 */
function boundaryValidationErrors({ chain, workloads }: Plan, builds: readonly Build[]): ValidationError[] {
  if (!chain?.eras || builds.every(({ dialect }) => isAbleTo(dialect, "eras"))) return [];
  const hint = "Use transactionsWith, which pays again after the boundary, or test each release in its own run.";
  return workloads
    .filter((one) => isWorkloadThat("sendsOperations")(one) || isWorkloadThat("sendsOddRequests")(one))
    .map(({ kind, name }) =>
      unsupported(`workloads.${name}`, `${kind} can't work across the change to the rules of release 0.4`, hint),
    );
}

function differenceOf(one: ChainFiles, other: ChainFiles): string | undefined {
  const [ours = null, theirs = null] = [one, other].map(({ deployment }) => parseYaml(deployment, "a deployment file"));
  if (!isDeepStrictEqual(valueAt(ours, "header"), valueAt(theirs, "header"))) {
    return "they make different genesis blocks from the same stakes";
  }
  const protocols = entriesOf(ours).filter(([key, name]) => /protocol|topic/.test(key) && typeof name === "string");
  const [renamed] = protocols.find(([key, name]) => (valueAt(theirs, key) ?? name) !== name) ?? [];
  return renamed && `their deployment files differ in ${renamed}`;
}

/**
 * Finds each `logos-blockchain-node` of a plan.
 * @param path the program that the user named with a flag, which beats the environment
 */
export async function prepareLogos(
  request: PrepareRequest,
  env: Variables,
  path: string | undefined,
  tools?: CopyTools,
): Promise<PreparedNodes & { readonly dialect: NodeDialect }> {
  const { plan } = request;
  const tracing = tracingOf(readEnvironment(env), plan, env["OTEL_EXPORTER_OTLP_PROTOCOL"]);
  const given = await findBuilds(request, env, usualPlace(plan, env, path), tools?.probesOf);
  const { builds, proofs, ...ofProofs } = await chooseProofs(given, plan.proofs, tools);
  const first = must(builds[0], "the first program");
  // Name the user's own executable in the results, even if a test copy of it runs instead.
  const program = first.executable.image ?? must(given[0], "the first program").path;
  const limits = plan.nodeFiles === undefined ? [] : [finishedLimits(plan, first.sample, wallNow())];
  for (const build of builds) limits.push(await limitsOf(plan, build, tracing));
  const programs = builds.flatMap(({ named, executable }) => (named ? { build: named, executable } : []));
  // Add the commit to the version if nomos-run doesn't make the genesis. Otherwise keep the plain version, which
  // snapshots are compared by. Only runs whose genesis nomos-run makes can start from a snapshot.
  const version = first.sample.genesisId === null ? first.fullVersion : first.version;
  const treatedAs = first.treatedAs ?? first.leadsTo;
  return {
    found: { program, version, ...(first.treatedAs && { isUntried: true }), ...(proofs && { proofs }) },
    build: first.fullVersion,
    ...(treatedAs && { treatedAs }),
    ...(first.probes && { probes: first.probes }),
    ...(plan.programs && { programs }),
    // A fork digest covers the chain's start time, so that time can't be changed later.
    keepsChainStart: builds.some(
      ({ dialect, sample }) => isAbleTo(dialect, "eras") || sample.deployment.includes("fork_digest"),
    ),
    dialect: first.dialect,
    lacks: [
      ...(builds.some(({ dialect }) => isAbleTo(dialect, "eras")) ? [] : (["eras"] as const)),
      first.dialect.notes.keep ? "open-notes" : "private-notes",
    ],

    validationErrors: distinct([
      ...(ofProofs.validationErrors ?? []),
      ...chainValidationErrors(builds),
      ...eraValidationErrors(plan, builds),
      ...boundaryValidationErrors(plan, builds),

      ...limits.flatMap(({ validationErrors }) => validationErrors),
    ]),
    warnings: distinct([ofProofs, ...limits].flatMap(({ warnings = [] }) => warnings)),
    executableOf: ({ program }) => (builds.find(({ named }) => named?.name === program) ?? first).executable,
    bind: (binding, context) => bindLogos({ plan, builds, tracing }, binding, context),
  };
}

async function limitsOf(plan: Plan, build: Build, tracing: Tracing): Promise<ReleaseLimits> {
  const { validationErrors, warnings } = releaseLimits(plan, build, tracing);
  const unknown =
    build.sample.genesisId === null ? unknownBuildValidationErrors(plan, build.sample, labelOf(build)) : [];
  const patches = await logosPatchValidationErrors(plan, build, tracing);
  const chain = await logosChainValidationErrors(plan, build);
  const files = await finishedFileValidationErrors(plan, build);
  return { validationErrors: [...validationErrors, ...unknown, ...patches, ...chain, ...files], warnings };
}

/** Several programs often have the same validation error. */
function distinct(validationErrors: readonly ValidationError[]): ValidationError[] {
  return [...new Map(validationErrors.map((one) => [`${one.path} ${one.message}`, one])).values()];
}

/** Returns the task that downloads a release, if the user named no program and this machine has none. */
export async function logosTasks(plan: Plan, env: Variables, path: string | undefined): Promise<string[]> {
  if (logosSource(plan, env, path).type !== "search") return [];
  return await findProgram({ path, image: undefined, version: undefined }, env).then(
    () => [],
    (thrown: unknown) => (thrown instanceof CodedError && thrown.code === "NR-NODE-MISSING" ? ["setup-node"] : []),
  );
}
