import { relative } from "node:path";
import { durationMs } from "../../core/duration.ts";
import { must } from "../../core/errors.ts";
import { argumentError, invalidFlag, optionError, unlessRefused } from "../../core/refusals.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { SignalInterrupt } from "../../host/processes/signal-interrupt.ts";
import type { Node } from "../../model/backend/cluster.ts";
import { isExpectationThat } from "../../model/traits.ts";
import { resolve } from "../../plan/resolve.ts";
import { withCustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import { createReporter } from "../../report/create.ts";
import { printable } from "../../report/printable.ts";
import type { Reporter } from "../../report/reporter.ts";
import { tableText } from "../../report/screen.ts";
import { hold, withControl } from "../../runner/control/network.ts";
import { networkOnly } from "../../runner/network-only.ts";
import type { Run } from "../../runner/run.ts";
import type { RunPlace, StartOptions } from "../../runner/start.ts";
import type { Arguments } from "../arguments.ts";
import { type CommandDetail, QUIET_OPTION, VERBOSE_OPTION, without } from "../command.ts";
import { verdictExit } from "../exit-codes.ts";
import { listenForInterrupts } from "../interrupts.ts";
import { isQuiet, notes } from "../notes.ts";
import { loadPlanFor } from "../planning/load-plans.ts";
import { PLAN_OPTIONS, planSettings } from "../planning/plan-flags.ts";
import { nodeBinaryOf } from "../planning/program-flags.ts";
import { PROJECT_OPTIONS } from "../project/find.ts";
import { OUT_OPTION, outFolder } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";
import { commandLine, decidingWords } from "../running/again.ts";
import { interruptNotice, startInterruptible } from "../running/run-all.ts";
import { onCommandLineGone, sayUp, startHolder } from "../up/holder.ts";
import { describeNetwork, type NetworkDocument } from "../up/network.ts";
import { directAccess, UserCommand } from "../up/user-command.ts";

/** Deploys a network that stays up after this program ends, or for as long as a command runs. */
export const upCommand: CommandDetail = {
  options: [
    ...PROJECT_OPTIONS,
    ...without(PLAN_OPTIONS, "duration"),
    OUT_OPTION,
    {
      flags: "--json",
      summary: "Print one JSON document with the run, its folder, the nodes' addresses and the wallets",
    },
    QUIET_OPTION,
    VERBOSE_OPTION,
    { flags: "--timeout <time>", summary: "Time limit for the test command that follows --; 1h by default" },
  ],
  takesTrailing: true,
  examples: [
    ["up chaos.scenario.ts", "boot the network, print its addresses, and leave it running"],
    ["up chaos.scenario.ts --profile fast --json", "the same with 250 ms slots, as JSON"],
    ["ctl stop validator-1", "stop one of its nodes"],
    ["down latest", "take it down again"],
    ["up net.scenario.ts -- cargo test", "run a command against the network, judge the nodes, and take them down"],
  ],
  elsewhere: (args, argv, context) => (args.trailing || context.isHolder ? undefined : startHolder(argv, context)),
  async run(args, context) {
    const request = readCommand(args);
    const settings = planSettings(args, context);
    const out = outFolder(args, context);
    const parts = builtIn(nodeBinaryOf(args));
    const {
      scenario,
      plan: written,
      digest,
    } = await loadPlanFor(args.positionals[0] ?? "", settings, parts.registry, context);
    // The whole plan must be valid, although only its network is deployed: users attach the same scenario to it next.
    const whole = resolve(written, settings, parts.registry);
    const kind = must(
      withCustomNodeKind(parts.registry, whole.customs).nodeKinds.get(whole.plan.nodeKind),
      "the nodes' kind",
    );
    const { plan } = whole;
    const deployer = must(parts.deployers.get(plan.deployer), "the backend");
    if (deployer.simulate) {
      throw optionError(
        `the simulated nodes of ${plan.name} can't stay up`,
        "They exist only within a run. Use --backend local.",
      );
    }
    const network = withControl(networkOnly(whole), deployer, kind);

    let reporter: Reporter | undefined;
    let place: RunPlace | undefined;
    const describe = (up: readonly Node[]): NetworkDocument =>
      describeNetwork(resolved.plan, kind, must(place, "the run's folder"), up);
    const maySplit = plan.expectations.some(isExpectationThat("expectsForks"));
    const command = request && new UserCommand({ ...request, context, describe, maySplit });
    const resolved = command?.driving(network, whole.plan, kind, parts.registry) ?? network;
    const { errors } = context;
    const again = (words: readonly string[] | undefined) => {
      const flags = decidingWords(args, without(upCommand.options, "json"), plan.seed);
      return commandLine(["up", ...args.positionals, ...flags, ...(words ? ["--", ...words] : [])], context.env);
    };
    // The live panel would draw over the command's output.
    const format = isQuiet() ? "quiet" : errors.isTerminal && !command ? "tty" : "plain";
    const onStart: StartOptions["onStart"] = (started) => {
      place = started;
      const shown = { cwd: context.folder, verbose: args.has("verbose"), command: again(request?.words) };
      reporter = createReporter(format, { ...started, plan: resolved.plan, ...shown }, errors, systemClock);
      return (event) => reporter?.event(event);
    };

    const letGo = new AbortController();
    const stopBoot = new AbortController();
    let isUp = false;
    const onUp = (nodes: readonly Node[]) => {
      isUp = true;
      reporter?.abandon();
      reporter = undefined;
      const described = describe(nodes);
      const document = { ...described, down: `nomos-run down ${described.run}` };
      context.output.write(
        args.has("json") ? `${JSON.stringify(document, null, 2)}\n` : text(document, context.folder),
      );
      const { no_proxy: exempt = "*" } = directAccess(described, context.env);
      if (exempt !== "*")
        notes.warn(printable(`your clients use a proxy; to reach the nodes, export no_proxy=${exempt}`));
      sayUp(context);
    };
    // Nodes on a fast clock can't outlive the runner, which keeps their time.
    const keep = command || plan.clock ? "never" : "on-success";
    const held = !command && { isHeld: true, act: (run: Run) => hold(run, { onUp, letGo: letGo.signal, maySplit }) };
    // The command's arguments may have secrets, so no file gets them.
    const recorded = again(request?.words.map((word, i) => (i === 0 ? word : "...")).slice(0, 2));
    const options = { parts, resolved, scenarioDigest: digest, scenario, out, onStart, command: recorded };
    const interrupts = listenForInterrupts(context, (signal) => notes.warn(interruptNotice(signal)));
    interrupts.first.addEventListener("abort", () => (isUp ? letGo : stopBoot).abort(interrupts.first.reason));
    if (!command) onCommandLineGone(() => isUp || stopBoot.abort(new SignalInterrupt("SIGHUP")));
    try {
      const first = command?.endsBefore(interrupts.first) ?? stopBoot.signal;
      const run = await startInterruptible({ ...options, keep, isControlled: true, ...held }, { ...interrupts, first });
      const report = await run.report;
      const code = await command?.exitCode();
      reporter?.end(report);
      return code || verdictExit(report.verdict, interrupts.signal);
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
    `control it with    nomos-run ctl status --run ${up.run}`,
    `take it down with  ${up.down}`,
    "",
  ].join("\n");
}
