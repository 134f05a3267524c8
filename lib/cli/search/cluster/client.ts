/** The side of `explore --in-cluster` on the user's machine. It starts the Job, shows its lines, and fetches its files. */
import { existsSync, readFileSync, rmSync } from "node:fs";
import { resolve as absolute, basename, dirname, join } from "node:path";
import * as v from "valibot";
import { invalidFlag, optionError, unknownRunError } from "../../../core/refusals.ts";
import { checkSettings } from "../../../deployers/kubernetes/deployment.ts";
import type { RunningJob } from "../../../deployers/kubernetes/jobs/running-job.ts";
import { systemClock, wallNow } from "../../../host/machine/system-clock.ts";
import { dropLatest, pointLatest, SEARCH_PAGE } from "../../../host/run-folder/latest.ts";
import { documentIn } from "../../../host/run-folder/regular-file.ts";
import { createRunFolder, newRunId } from "../../../host/run-folder/run-folder.ts";
import type { Plan } from "../../../model/plan.ts";
import type { Registry } from "../../../model/registry.ts";
import { nodeKindHas, runsIn } from "../../../model/traits.ts";
import { readEnvironment } from "../../../plan/environment.ts";
import { resolve } from "../../../plan/resolve.ts";
import { printable, printableOutput } from "../../../report/printable.ts";
import { shortPath } from "../../../report/result-lines.ts";
import { scenario } from "../../../scenario/builder/scenario.ts";
import { comparisonPage } from "../../../search/compare/text.ts";
import { asJoined } from "../../../search/store/shard-results.ts";
import type { Arguments } from "../../arguments.ts";
import { type OptionSpec, without } from "../../command.ts";
import type { CliContext } from "../../context.ts";
import { EXIT, verdictExit } from "../../exit-codes.ts";
import { listenForInterrupts } from "../../interrupts.ts";
import { notesTo } from "../../notes.ts";
import type { LoadedPlan } from "../../planning/load-plans.ts";
import { readSet } from "../../planning/plan-flags.ts";
import { nodeBinaryOf } from "../../planning/program-flags.ts";
import { decidingWords, flagWords } from "../../running/again.ts";
import { readJobCount } from "../../running/batch.ts";
import { type JobClient, noVerdictError, receiveJob } from "../../running/follow-job.ts";
import { checkNodes, INTERRUPTING, launchJob } from "../../running/in-cluster.ts";
import { publishComparison } from "../against.ts";
import { searchOutput } from "../output.ts";
import { publishPage, type RecordedSearch } from "../page.ts";
import { fetchEvidence, fetchFindings, fetchLayout, SEEN, write } from "./harvest.ts";
import { jobFolder, LAYOUT_FILE, LayoutSchema, RESULT_FILE } from "./job-folder.ts";

const USUAL_WORKERS = 4;
/** The limit on workers. A larger number is probably a typo, and a single runner has to manage them all. */
const MOST_WORKERS = 200;
const DAY_MS = 24 * 3_600_000;
/** The Job's deadline for a search without a budget. Timers can't wait for much longer. */
const LONGEST_MS = 22 * DAY_MS;
/** A client looks for new findings at most this often. */
const HARVEST_MS = 20_000;
const POD_BACKEND = "k8s";

/** The client's record also has the folder in which the search was started, and whether to print JSON. */
const RecordSchema = v.object({ ...LayoutSchema.entries, cwd: v.optional(v.string()), json: v.optional(v.boolean()) });

const isOfPods = (set: string) => /^(plan\.)?kubernetes\./.test(set);

/** Returns the flags that describe the trials. Unless trials run in pods, pod settings apply only to the Job. */
export function trialArguments(args: Arguments, { env }: CliContext): Arguments {
  if ((args.value("backend") ?? readEnvironment(env).values.deployer) === POD_BACKEND) return args;
  return { ...args, values: (flag) => args.values(flag).filter((value) => flag !== "set" || !isOfPods(value)) };
}

interface Search {
  readonly args: Arguments;
  readonly options: readonly OptionSpec[];
  readonly plan: Plan;
  readonly loaded: LoadedPlan | null;
  readonly registry: Registry;
  readonly saved: string;
  readonly out: string;
  readonly budgetMs: number;
}

/** @returns the exit code @throws CodedError NR-CLI-OPTION, NR-K8S-*, NR-RUN-JOB, NR-RUN-DETACHED */
export async function exploreInCluster(search: Search, context: CliContext): Promise<number> {
  const { args, options, plan, saved, out, budgetMs } = search;
  const workers = checkedWorkers(search, context);
  const ofPods = plan.kubernetes ? plan : podPlan(search, context);
  checkSettings(context.env);
  const { layout, files, target, findings } = jobFolder(search, context);
  const passed = without(
    options,
    "in-cluster",
    "jobs",
    "json",
    "verbose",
    "to",
    "out",
    "preset",
    "config",
    "no-config",
  );
  const words = [
    ...["explore", ...(target === null ? [] : [target])],
    ...decidingWords(trialArguments(args, context), passed, plan.seed),
    ...[...flagWords("to", layout.saved), ...flagWords("out", layout.out)],
  ];
  // Give the Job a day beyond its budget, because shrinking may go on after the budget ends.
  const deadlineMs = Math.min(budgetMs + DAY_MS, LONGEST_MS);
  const interrupts = listenForInterrupts(context);
  try {
    const { runId, path: folder } = await createRunFolder({ root: out, nextId: () => newRunId(wallNow()) });
    await write(join(folder, LAYOUT_FILE), JSON.stringify({ ...layout, cwd: context.folder, json: args.has("json") }));
    for (const name of findings) await write(join(folder, SEEN, name), readFileSync(join(saved, name)));
    const launch = { args: words, files, folder: layout.folder, deadlineMs, workers };
    const job = await launchJob({ runId, folder, plan: ofPods }, launch, { interrupts, context });
    return await receiveSearch(job, folder, false, { context, interrupts, interruptsOn: INTERRUPTING });
  } catch (thrown) {
    if (interrupts.signal === null || thrown !== interrupts.first.reason) throw thrown;
    return verdictExit("interrupted", interrupts.signal);
  } finally {
    interrupts.release();
  }
}

/** Refuses what needs this machine, and returns the number of workers. @throws CodedError NR-CLI-OPTION, NR-CLI-VALUE */
function checkedWorkers({ args, plan }: Search, { env }: CliContext): number {
  if (args.has("shard"))
    throw optionError("--in-cluster can't be used with --shard", "Leave out --shard: --jobs spreads the search.");
  if (args.has("ui"))
    throw optionError(
      "--in-cluster can't be used with --ui",
      "Leave out --ui: the page is written when the search ends.",
    );
  if (plan.snapshot)
    throw optionError("--in-cluster can't use a snapshot, which is on this machine", "Leave out one of the two.");
  const isLocal = runsIn(plan.deployer, "processes");
  if (isLocal) checkLocalNodes(args, plan, env);
  else checkNodes(plan, env);
  if (!isLocal && !plan.kubernetes && !runsIn(plan.deployer, "virtual time")) {
    const message = `--in-cluster needs the backend k8s, local or sim, but the trials would use ${plan.deployer}`;
    throw optionError(message, "Use --backend k8s.");
  }
  const asked = readJobCount(args) ?? "auto";
  if (asked === "auto") return USUAL_WORKERS;
  if (asked <= MOST_WORKERS) return asked;
  throw invalidFlag("--jobs", String(asked), `A search has at most ${MOST_WORKERS} workers in a cluster.`);
}

/** Workers that run nodes as their own processes find the program in their image. @throws CodedError NR-CLI-OPTION */
function checkLocalNodes(args: Arguments, plan: Plan, env: CliContext["env"]): void {
  const { image, nodeBinary } = readEnvironment(env).values;
  const { nodeKind, nodeSource, nodeFiles, programs } = plan;
  const hint =
    "Use --node-kind logos, with NOMOS_RUN_IMAGE set to an image that has nomos-run and the node in /usr/bin.";
  const isHere = (nodeBinaryOf(args) ?? nodeBinary ?? nodeSource ?? nodeFiles ?? programs) !== undefined;
  if (isHere || nodeKindHas(nodeKind, "needsProver"))
    throw optionError("--in-cluster can't use a node's program or files from this machine", hint);
  if (nodeKindHas(nodeKind, "isReal") && image === undefined)
    throw optionError(`with --backend ${plan.deployer}, the workers need an image that has the node`, hint);
}

/** Returns a plan with the settings of the Job's pods, for trials that have no pods. @throws RefusedPlan */
function podPlan({ args, loaded, registry, plan }: Search, { env }: CliContext): Plan {
  const bare = scenario("workers")
    .topologyWith((t) => t.validators(1))
    .build();
  const { kubernetes } = loaded?.plan.document ?? {};
  const written = { ...bare, document: { ...bare.document, ...(kubernetes && { kubernetes }) } };
  const settings = {
    deployer: POD_BACKEND,
    nodeKind: plan.nodeKind,
    drawnSeed: plan.seed,
    sets: args
      .values("set")
      .filter(isOfPods)
      .map((set) => readSet(set)),
    environment: readEnvironment(env),
  };
  return resolve(written, settings, registry).plan;
}

/** Takes over a search whose client has gone. A signal ends only this client. @returns the exit code */
export async function followSearch(
  job: RunningJob,
  folder: string,
  isJson: boolean,
  context: CliContext,
): Promise<number> {
  const interrupts = listenForInterrupts(context);
  try {
    if (!existsSync(join(folder, LAYOUT_FILE))) await fetchLayout(job.files, folder, interrupts.first);
    return await receiveSearch(job, folder, isJson, { context, interrupts, interruptsOn: [] });
  } catch (thrown) {
    if (interrupts.signal === null) throw thrown;
    const remove = `nomos-run clean ${job.place.runId} --force`;
    notesTo(context.errors).info(`the search stays in the cluster; to remove it: ${remove}`);
    return verdictExit("interrupted", interrupts.signal);
  } finally {
    interrupts.release();
  }
}

async function receiveSearch(job: RunningJob, folder: string, isJson: boolean, client: JobClient): Promise<number> {
  const { context, interrupts } = client;
  const notes = notesTo(context.errors);
  const layout = documentIn(join(folder, LAYOUT_FILE), RecordSchema);
  if (!layout) throw unknownRunError(`${join(folder, LAYOUT_FILE)} is damaged`, "Delete it, and follow the run again.");
  const out = dirname(dirname(folder));
  // If another machine started the search, its findings must stay inside the current folder.
  const near = layout.cwd === undefined && /^(\.\.|\/)/.test(join(layout.saved)) ? "nomos-findings" : layout.saved;
  const saved = absolute(layout.cwd ?? context.folder, near);
  if ((layout.cwd ?? context.folder) !== context.folder || near !== layout.saved)
    notes.info(`the findings go to ${printable(saved)}; their paths start in the folder where the search began`);
  const harvest = { files: job.files, layout, folder, saved, out, warn: (text: string) => notes.warn(printable(text)) };
  const resultPath = join(folder, RESULT_FILE);
  let harvestedAt = systemClock.now();
  let runs: readonly string[] = [];
  const exit = await receiveJob(job, client, {
    async line(text, signal) {
      context.errors.write(`${printableOutput(text)}\n`);
      if (systemClock.now() - harvestedAt < HARVEST_MS) return;
      // Ignore errors, because the final fetch reports them. These early copies matter only if the runner's pod is
      // lost.
      await fetchFindings(harvest, signal).catch(() => undefined);
      harvestedAt = systemClock.now();
    },
    async fetch(signal) {
      await fetchFindings(harvest, signal);
      runs = await fetchEvidence(harvest, signal);
      if ((await job.files.list(RESULT_FILE, signal)).length > 0) await job.files.copy(RESULT_FILE, resultPath, signal);
    },
  });
  const result = existsSync(resultPath) ? (JSON.parse(readFileSync(resultPath, "utf8")) as RecordedSearch) : null;
  // This folder holds no run, so `list` and `summary` must not find it.
  rmSync(folder, { recursive: true });
  const shown = basename(result?.failures.at(-1)?.folder ?? "");
  if (runs.includes(shown)) await pointLatest(out, shown);
  else dropLatest(out, []);
  if (result) {
    if (result.comparison) publishComparison(comparisonPage(result.comparison, result), out, context);
    const { history: _, ...printed } = result;
    const page = join(out, SEARCH_PAGE);
    const shownPage = (await publishPage(asJoined(result, out), page, context))
      ? shortPath(page, context.folder)
      : null;
    context.output.write(searchOutput(printed, isJson || layout.json === true, context.output, shownPage));
    return verdictExit(result.verdict, interrupts.signal);
  }
  if (interrupts.signal !== null) return verdictExit("interrupted", interrupts.signal);
  // Only pass on the exit code, because the Job's runner has already printed the error.
  if (exit.code === EXIT.refused || exit.code === EXIT.error) return exit.code;
  throw noVerdictError(exit);
}
