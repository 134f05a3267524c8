import { relative } from "node:path";
import { durationMs } from "../../core/duration.ts";
import { must } from "../../core/errors.ts";
import { argumentError, invalidFlag, optionError, unlessRefused } from "../../core/refusals.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import type { Node } from "../../model/backend/cluster.ts";
import { resolve } from "../../plan/resolve.ts";
import { withCustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import { createReporter } from "../../report/create.ts";
import type { Reporter } from "../../report/reporter.ts";
import { tableText } from "../../report/screen.ts";
import { bootToStay, networkOnly } from "../../runner/network-only.ts";
import type { Run } from "../../runner/run.ts";
import type { RunPlace, StartOptions } from "../../runner/start.ts";
import type { Arguments } from "../arguments.ts";
import { type CommandDetail, QUIET_OPTION, VERBOSE_OPTION, without } from "../command.ts";
import { verdictExit } from "../exit-codes.ts";
import { listenForInterrupts } from "../interrupts.ts";
import { isQuiet, notes } from "../notes.ts";
import { loadPlan } from "../planning/load-plans.ts";
import { PLAN_OPTIONS, planSettings } from "../planning/plan-flags.ts";
import { nodeBinaryOf } from "../planning/program-flags.ts";
import { PROJECT_OPTIONS } from "../project/find.ts";
import { OUT_OPTION, outFolder } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";
import { interruptNotice, startInterruptible } from "../running/run-all.ts";
import { describeNetwork, type NetworkDocument, withNodeWallets } from "../up/network.ts";
import { UserCommand } from "../up/user-command.ts";

/** Deploys a network that stays up after this program ends, or for as long as a command runs. */
export const upCommand: CommandDetail = {
  options: [
    ...PROJECT_OPTIONS,
    ...without(PLAN_OPTIONS, "clock", "duration"),
    OUT_OPTION,
    {
      flags: "--json",
      summary: "Print one JSON document with the run, its folder, the nodes' addresses and the wallets",
    },
    QUIET_OPTION,
    VERBOSE_OPTION,
    { flags: "--timeout <time>", summary: "End the command after -- if it runs for longer; 1h by default" },
  ],
  takesTrailing: true,
  examples: [
    ["up chaos.scenario.ts", "boot the network, print its addresses, and leave it running"],
    ["up chaos.scenario.ts --profile fast --json", "the same with 250 ms slots, as JSON"],
    ["down latest", "take it down again"],
    ["up net.scenario.ts -- cargo test", "run a command against the network, judge the nodes, and take them down"],
  ],
  async run(args, context) {
    const request = readCommand(args);
    const settings = planSettings(args, context);
    const out = outFolder(args, context);
    const parts = builtIn(nodeBinaryOf(args));
    const { scenario, plan: written, digest } = await loadPlan(args.positionals[0] ?? "", context);
    // The whole plan must be valid, although only its network is deployed: users attach the same scenario to it next.
    const whole = resolve(written, settings, parts.registry);
    const kind = must(
      withCustomNodeKind(parts.registry, whole.customs).nodeKinds.get(whole.plan.nodeKind),
      "the nodes' kind",
    );
    const network = withNodeWallets(networkOnly(whole), kind);
    const { plan } = network;
    if (parts.deployers.get(plan.deployer)?.simulate) {
      throw optionError(
        `the simulated nodes of ${plan.name} can't stay up`,
        "They exist only within a run. Use --backend local.",
      );
    }

    let reporter: Reporter | undefined;
    let nodes: readonly Node[] = [];
    let place: RunPlace | undefined;
    const describe = (up: readonly Node[]): NetworkDocument =>
      describeNetwork(resolved.plan, kind, must(place, "the run's folder"), up);
    const command = request && new UserCommand({ ...request, context, describe });
    const resolved = command?.driving(network, whole.plan, kind, parts.registry) ?? network;
    const { errors } = context;
    // The live panel would draw over the command's output.
    const format = isQuiet() ? "quiet" : errors.isTerminal && !command ? "tty" : "plain";
    const onStart: StartOptions["onStart"] = (started) => {
      place = started;
      const header = { ...started, plan: resolved.plan, cwd: context.folder, verbose: args.has("verbose") };
      reporter = createReporter(format, header, errors, systemClock);
      return reporter.event;
    };
    const act = (run: Run) => bootToStay(run, (up) => (nodes = up));
    const stay = command ? ({ keep: "never" } as const) : ({ keep: "on-success", act } as const);
    const options = { parts, resolved, scenarioDigest: digest, scenario, out, onStart, ...stay };
    const interrupts = listenForInterrupts(context, (signal) => notes.warn(interruptNotice(signal)));
    try {
      const first = command?.endsBefore(interrupts.first) ?? interrupts.first;
      const run = await startInterruptible(options, { ...interrupts, first });
      const report = await run.report;
      if (!report.kept) {
        const code = await command?.exitCode();
        reporter?.end(report);
        return code || verdictExit(report.verdict, interrupts.signal);
      }
      reporter?.abandon();
      const document = { ...describe(nodes), down: `nomos-run down ${run.runId}` };
      context.output.write(
        args.has("json") ? `${JSON.stringify(document, null, 2)}\n` : text(document, context.folder),
      );
      return verdictExit(report.verdict, null);
    } finally {
      interrupts.release();
    }
  },
};

/** Returns the command after `--` with its time limit; null if there is none. */
function readCommand(args: Arguments) {
  const { trailing: words } = args;
  if (!words) {
    if (args.has("timeout")) throw optionError("--timeout limits a command, but there is none", "Add -- COMMAND.");
    return null;
  }
  if (words.length === 0)
    throw argumentError("the command after -- is missing", "Usage: nomos-run up <file> -- COMMAND");
  if (args.has("json")) {
    throw optionError("--json can't be used with a command", "The command finds that document in $NOMOS_NETWORK_FILE.");
  }
  const written = args.value("timeout") ?? "1h";
  const timeoutMs = Math.ceil(unlessRefused(() => durationMs(written)) ?? 0);
  if (timeoutMs >= 1_000 && timeoutMs <= durationMs("168h")) return { words, timeoutMs };
  throw invalidFlag("--timeout", written, "Write a duration from 1s to 168h, such as 10m.");
}

function text(up: NetworkDocument & { down: string }, folder: string): string {
  const columns = ["NODE", "API", ...(up.nodes[0]?.testing ? ["TESTING"] : []), "PROCESS"];
  const rows = up.nodes.map(({ name, api, testing, handle }) =>
    [name, api, testing ?? (columns.includes("TESTING") ? "" : []), handle ?? "stopped"].flat(),
  );
  return [
    `UP  ${up.name}, run ${up.run}, seed ${up.seed}`,
    tableText([columns, ...rows]).trimEnd(),
    `logs and evidence  ${relative(folder, up.folder) || up.folder}`,
    `take it down with  ${up.down}`,
    "",
  ].join("\n");
}
