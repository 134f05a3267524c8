import { relative } from "node:path";
import { optionError } from "../../core/refusals.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import type { Node } from "../../model/backend/cluster.ts";
import { isService } from "../../model/service.ts";
import { resolve } from "../../plan/resolve.ts";
import { createReporter } from "../../report/create.ts";
import type { Reporter } from "../../report/reporter.ts";
import { tableText } from "../../report/screen.ts";
import { bootToStay, networkOnly } from "../../runner/network-only.ts";
import type { Run } from "../../runner/run.ts";
import type { StartOptions } from "../../runner/start.ts";
import { type CommandDetail, without } from "../command.ts";
import { verdictExit } from "../exit-codes.ts";
import { listenForInterrupts } from "../interrupts.ts";
import { notes } from "../notes.ts";
import { loadPlan } from "../planning/load-plans.ts";
import { PLAN_OPTIONS, planSettings } from "../planning/plan-flags.ts";
import { nodeBinaryOf } from "../planning/program-flags.ts";
import { PROJECT_OPTIONS } from "../project/find.ts";
import { OUT_OPTION, outFolder } from "../recorded/run-places.ts";
import { builtIn } from "../registry.ts";
import { interruptNotice, startInterruptible } from "../running/run-all.ts";

/** Deploys a network that stays up after this program ends. */
export const upCommand: CommandDetail = {
  options: [
    ...PROJECT_OPTIONS,
    ...without(PLAN_OPTIONS, "duration"),
    OUT_OPTION,
    { flags: "--json", summary: "Print one JSON document with the run, its folder and each node's addresses" },
  ],
  examples: [
    ["up chaos.scenario.ts", "boot the network, print its addresses, and leave it running"],
    ["up chaos.scenario.ts --profile fast --json", "the same with 250 ms slots, as JSON"],
    ["down latest", "take it down again"],
  ],
  async run(args, world) {
    const settings = planSettings(args, world);
    const out = outFolder(args, world);
    const parts = builtIn(nodeBinaryOf(args));
    const { scenario, plan: written, digest } = await loadPlan(args.positionals[0] ?? "", world);
    // The whole plan must be valid, although only its network is deployed: users attach the same scenario to it next.
    const resolved = networkOnly(resolve(written, settings, parts.registry));
    const { plan } = resolved;
    if (parts.deployers.get(plan.deployer)?.simulate) {
      throw optionError(
        `the simulated nodes of ${plan.name} can't stay up`,
        "They exist only within a run. Use --backend local.",
      );
    }

    let reporter: Reporter | undefined;
    let nodes: readonly Node[] = [];
    const { errors } = world;
    const onStart: StartOptions["onStart"] = (place) => {
      reporter = createReporter(errors.isTerminal ? "tty" : "plain", { ...place, plan }, errors, systemClock);
      return reporter.event;
    };
    const act = (run: Run) => bootToStay(run, (up) => (nodes = up));
    const options = {
      parts,
      resolved,
      scenarioDigest: digest,
      scenario,
      out,
      keep: "on-success",
      onStart,
      act,
    } as const;
    const interrupts = listenForInterrupts(world, (signal) => notes.warn(interruptNotice(signal)));
    try {
      const run = await startInterruptible(options, interrupts);
      const report = await run.report;
      if (!report.kept) {
        reporter?.end(report);
        return verdictExit(report.verdict, interrupts.signal);
      }
      reporter?.abandon();
      const document = {
        run: run.runId,
        name: plan.name,
        seed: plan.seed,
        folder: run.folder,
        slotMs: plan.consensus.slotMs,
        nodes: nodes.map((node) => addresses(node, parts.registry.nodeKinds.get(plan.nodeKind)?.program.hasTestingApi)),
        down: `nomos-run down ${run.runId}`,
      };
      world.output.write(args.has("json") ? `${JSON.stringify(document, null, 2)}\n` : text(document, world.folder));
      return verdictExit(report.verdict, null);
    } finally {
      interrupts.release();
    }
  },
};

function addresses(node: Node, hasTestingApi = true) {
  const { planned, bound } = node;
  const place = bound.reach ?? bound;
  const host = place.host.includes(":") ? `[${place.host}]` : place.host;
  return {
    name: planned.name,
    role: isService(planned) ? "service" : planned.role,
    api: `http://${host}:${place.apiPort}`,
    /** Null if the node kind has no testing API. */
    testing: hasTestingApi && !isService(planned) ? `http://${host}:${place.testingPort}` : null,
    /** The backend's handle, such as `pid 4711` or `container 3f2a9c...`; null if the node isn't running. */
    handle: node.state === "running" ? node.handle : null,
    pid: node.state === "running" && node.process?.kind === "pid" ? Number(node.process.id) : null,
  };
}

function text(
  up: { run: string; name: string; seed: string; folder: string; nodes: ReturnType<typeof addresses>[]; down: string },
  folder: string,
): string {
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
