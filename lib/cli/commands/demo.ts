import { formatDuration } from "../../core/duration.ts";
import type { Settings } from "../../plan/choose.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { shortestRunMs } from "../../plan/forecast.ts";
import { RefusedPlan } from "../../plan/problem.ts";
import { resolve } from "../../plan/resolve.ts";
import type { WrittenPlan } from "../../plan/written.ts";
import { scenario } from "../../scenario/scenario.ts";
import { decidingWords } from "../again.ts";
import type { Arguments } from "../arguments.ts";
import { type CommandDetail, without } from "../command.ts";
import { notes } from "../notes.ts";
import { PLAN_OPTIONS, planSettings } from "../plan-flags.ts";
import { invalidFlag, valueError } from "../refusals.ts";
import { builtIn } from "../registry.ts";
import { runAll } from "../run-all.ts";
import { RUN_OPTIONS, runSettings } from "../run-flags.ts";

const DEFAULT_RUN_MS = 60_000;
const DEFAULT_NODES = 1;

/** Runs a network without a scenario file, like `run-examples.sh -t 60 -v 3 -e 2 MODE` in the Rust framework. */
export const demoCommand: CommandDetail = {
  options: [
    {
      flags: "-t, --run-seconds <n>",
      summary: "Seconds to drive the network (60 by default); extended if that is too short to judge",
    },
    { flags: "-v, --validators <n>", summary: "Number of validators; 1 by default" },
    { flags: "-e, --executors <n>", summary: "Number of executors; 1 by default. With 0, no blobs are sent" },
    ...without(PLAN_OPTIONS, "duration", "deployer"),
    ...RUN_OPTIONS,
  ],
  examples: [
    ["demo", "run one validator and one executor on this machine"],
    ["demo -t 60 -v 3 -e 2 local", "run five nodes for 60 seconds"],
    ["demo -v 3 -e 2 --profile fast", "run five nodes, eight times as fast"],
  ],
  async run(args, world) {
    const environment = readEnvironment(world.env);
    const how = runSettings(args, world);
    const parts = builtIn(args.value("node-bin"));
    const { registry, deployers } = parts;
    const [deployer] = args.positionals;
    if (deployer !== undefined && !deployers.has(deployer)) {
      const hint =
        deployer === "host"
          ? "In nomos-run, that backend is called local."
          : `The backends are ${[...deployers.keys()].join(", ")}.`;
      throw valueError(`there is no backend ${JSON.stringify(deployer)}`, hint);
    }
    const wanted = secondsMs(args) ?? environment.values.demoRunMs ?? DEFAULT_RUN_MS;
    const validators = count(args, "validators") ?? environment.values.demoValidators ?? DEFAULT_NODES;
    const executors = count(args, "executors") ?? environment.values.demoExecutors ?? DEFAULT_NODES;
    if (validators + executors === 0) throw valueError("a demo needs at least one node", "Set -v or -e to 1 or more.");
    const written = demoPlan(validators, executors);
    const settings: Settings = { ...planSettings(args, world), deployer };

    let resolved = resolve(written, { ...settings, durationMs: wanted }, registry);
    const shortest = shortestRunMs(resolved.plan, resolved.forecast);
    if (wanted < shortest) {
      resolved = resolve(written, { ...settings, durationMs: shortest, seed: resolved.plan.seed }, registry);
      notes.warn(
        `${formatDuration(wanted)} is too short to detect a network that runs at half speed, so the demo runs for ${formatDuration(shortest)}`,
      );
    }
    const again = ["demo", ...args.positionals, ...decidingWords(args, demoCommand.options, resolved.plan.seed)];
    return runAll([{ resolved, scenarioDigest: null, again }], how, parts, world);
  },
};

/**
 * Creates a plan whose transaction and blob rates any such network can sustain. Problems are reported without source
 * lines, because the user wrote no file.
 */
function demoPlan(validators: number, executors: number): WrittenPlan {
  const demo = scenario("demo")
    .topologyWith((t) => t.networkStar().validators(validators).executors(executors))
    .wallets(50)
    .transactionsWith((txs) => txs.rate(5).users(50))
    .expectConsensusLiveness();
  if (executors > 0) demo.daWith((da) => da.channelRate(1).blobRate(1));
  try {
    return { ...demo.build(), sites: new Map() };
  } catch (thrown) {
    if (!(thrown instanceof RefusedPlan)) throw thrown;
    const problems = thrown.problems.map(({ code, message, hint }) => ({ code, message, hint }));
    throw new RefusedPlan("the demo", problems);
  }
}

function secondsMs(args: Arguments): number | undefined {
  const written = args.value("run-seconds");
  if (written === undefined) return undefined;
  if (/^\d{1,7}$/.test(written) && Number(written) > 0) return Number(written) * 1_000;
  throw invalidFlag("-t", written, "It must be a whole number of seconds, at least 1.");
}

function count(args: Arguments, flag: "validators" | "executors"): number | undefined {
  const written = args.value(flag);
  if (written === undefined) return undefined;
  if (/^\d{1,7}$/.test(written)) return Number(written);
  throw invalidFlag(`--${flag}`, written, "It must be a whole number, 0 or more.");
}
