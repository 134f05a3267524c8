import { must } from "../../core/errors.ts";
import { invalidFlag, valueError } from "../../core/refusals.ts";
import { nodeKindHas, runsIn } from "../../model/traits.ts";
import { TESTNET_IMAGE } from "../../nodes/nomos/places.ts";
import { readEnvironment } from "../../plan/environment.ts";
import type { Settings } from "../../plan/inputs.ts";
import { resolve } from "../../plan/resolve.ts";
import { withNamedProgram } from "../../plan/topology/check-program.ts";
import type { WrittenPlan } from "../../plan/written.ts";
import { RefusedPlan } from "../../plan/written.ts";
import type { Parts } from "../../runner/start.ts";
import { scenario } from "../../scenario/builder/scenario.ts";
import type { Arguments } from "../arguments.ts";
import { type CommandDetail, without } from "../command.ts";
import type { CliContext } from "../context.ts";
import { PLAN_OPTIONS, planSettings } from "../planning/plan-flags.ts";
import { nodeBinaryOf } from "../planning/program-flags.ts";
import { NODE_KEYS, PROJECT_OPTIONS } from "../project/find.ts";
import { builtIn } from "../registry.ts";
import { decidingWords } from "../running/again.ts";
import { runAll } from "../running/run-all.ts";
import { RUN_OPTIONS, runSettings } from "../running/run-flags.ts";

const DEFAULT_RUN_MS = 60_000;
const DEFAULT_NODES = 1;

/** Runs a network without a scenario file, like `run-examples.sh -t 60 -v 3 -e 2 MODE` in the Rust framework. */
export const demoCommand: CommandDetail = {
  options: [
    {
      flags: "-t, --duration <time>",
      formerName: "run-seconds",
      summary:
        "How long to send traffic: 90s, 2m, or a number of seconds; 60s by default, or longer if a verdict needs more time",
    },
    { flags: "-v, --validators <n>", summary: "Number of validators; 1 by default" },
    { flags: "-e, --executors <n>", summary: "Number of executors; 1 by default. With 0, no blobs are sent" },
    { flags: "--bundle <file>", summary: "Bundle of nomos nodes to run, as in NOMOS_BINARIES_TAR" },
    ...without(PLAN_OPTIONS, "clock", "duration", "backend", "snapshot"),
    ...RUN_OPTIONS,
    ...PROJECT_OPTIONS,
  ],
  fromProject: (args) => (args.has("bundle") ? [] : [...NODE_KEYS, "profile"]),
  examples: [
    ["demo", "run one validator and one executor on this machine"],
    ["demo -t 60 -v 3 -e 2 local", "run five nodes for 60 seconds"],
    ["demo -t 120 --bundle nomos-binaries.tar.gz local", "run real nodes from a bundle"],
    ["demo -v 3 -e 2 --profile fast", "run five nodes, on a quicker chain"],
  ],
  async run(args, context) {
    const how = runSettings(args, context);
    const bundle = args.value("bundle");
    const withBundle: CliContext["env"] = {
      ...context.env,
      ...(bundle !== undefined && { NOMOS_BINARIES_TAR: bundle }),
    };
    const image = imageToLoad(args, withBundle);
    const env: CliContext["env"] = { ...withBundle, ...(image !== null && { NOMOS_TESTNET_IMAGE: image }) };
    const parts = builtIn(nodeBinaryOf(args), env);
    const { registry } = parts;
    const given = planSettings(withDurationUnit(args), { env });
    const { values, from } = readEnvironment(env);
    const validators = count(args, "validators") ?? values.demoValidators ?? DEFAULT_NODES;
    const executors = count(args, "executors") ?? values.demoExecutors ?? DEFAULT_NODES;
    if (validators + executors === 0) throw valueError("a demo needs at least one node", "Set -v or -e to 1 or more.");
    // The flag overrides variables that name other programs. A checkout is built, as in the Rust framework's script.
    const isNomos = bundle !== undefined || (env["NOMOS_NODE_PATH"] && !from.nodeBinary && !from.nodeImage);
    const settings: Settings = {
      ...given,
      nodeKind: given.nodeKind ?? (isNomos && given.nodeBinary === undefined ? "nomos" : undefined),
      deployer: backendOf(args, parts),
      durationMs: given.durationMs ?? values.demoRunMs ?? DEFAULT_RUN_MS,
      lengthens: true,
    };
    const plain = resolve(demoPlan(validators, executors, [], null), settings, registry);
    const nodeKind = must(registry.nodeKinds.get(plain.plan.nodeKind), "the demo's node kind");
    const tasks = (await nodeKind.program.tasksFor?.(plain.plan)) ?? [];
    const resolved = resolve(
      demoPlan(validators, executors, tasks, nodeKindHas(plain.plan.nodeKind, "needsProver") ? image : null),
      settings,
      registry,
    );
    if (bundle !== undefined) resolved.sources.override("nodeKind", "--bundle");
    await withNamedProgram(resolved, nodeKind);
    const again = ["demo", ...args.positionals, ...decidingWords(args, demoCommand.options, resolved.plan.seed)];
    return runAll([{ resolved, scenarioDigest: null, again }], how, parts, context);
  },
};

/** Returns the image to build from a bundle and to load into a local cluster; null if the demo needs none. */
function imageToLoad(args: Arguments, env: CliContext["env"]): string | null {
  const { binariesTar, testnetImage, deployer } = readEnvironment(env).values;
  const needsImage = runsIn(args.positionals[0] ?? deployer, "pods") && binariesTar !== undefined;
  return needsImage && testnetImage === undefined && !args.has("node-bin") ? TESTNET_IMAGE : null;
}

/** Returns the backend that the argument names. The Rust framework calls local processes `host`. */
function backendOf({ positionals: [name] }: Arguments, { deployers }: Parts): string | undefined {
  if (name === "host") return "local";
  if (name === undefined || deployers.has(name)) return name;
  const hint = `The backends are ${[...deployers.keys()].join(", ")}.`;
  throw valueError(`there is no backend ${JSON.stringify(name)}`, hint);
}

/**
 * Creates the plan, whose rates embedded nodes can sustain. Problems are reported without source
 * lines, because the user wrote no file.
 */
function demoPlan(validators: number, executors: number, tasks: readonly string[], image: string | null): WrittenPlan {
  const demo = scenario("demo")
    .topologyWith((t) => t.networkStar().validators(validators).executors(executors))
    .wallets(50)
    .transactionsWith((txs) => txs.rate(5).users(50))
    .expectConsensusLiveness();
  if (executors > 0) demo.daWith((da) => da.channelRate(1).blobRate(1));
  for (const task of tasks) demo.setup(task);
  if (image !== null) demo.setup("build-image", { bundle: "yes" }).setup("load-image", { image });
  try {
    return { ...demo.build(), sites: new Map() };
  } catch (thrown) {
    if (!(thrown instanceof RefusedPlan)) throw thrown;
    const problems = thrown.problems.map(({ code, message, hint }) => ({ code, message, hint }));
    throw new RefusedPlan("the demo", problems);
  }
}

/** Reads a bare number as seconds, as the Rust framework's `-t` does. */
function withDurationUnit(args: Arguments): Arguments {
  const written = args.value("duration");
  if (written === undefined || /^\d.*[hms]$/.test(written)) return args;
  if (!/^\d{1,7}$/.test(written) || Number(written) === 0) {
    throw invalidFlag("-t", written, "It must be a whole number of seconds, at least 1, or have a unit: 90s, 2m.");
  }
  return { ...args, value: (name) => (name === "duration" ? `${written}s` : args.value(name)) };
}

function count(args: Arguments, flag: "validators" | "executors"): number | undefined {
  const written = args.value(flag);
  if (written === undefined) return undefined;
  if (/^\d{1,7}$/.test(written)) return Number(written);
  throw invalidFlag(`--${flag}`, written, "It must be a whole number, 0 or more.");
}
