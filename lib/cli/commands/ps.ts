import { formatDuration } from "../../core/duration.ts";
import { type PresentRun, presentRuns } from "../../deployers/present-runs.ts";
import { shortId } from "../../host/docker/runs/things.ts";
import { systemClock } from "../../host/machine/system-clock.ts";
import { ageMs } from "../../host/processes/process-usage.ts";
import { tableText } from "../../report/screen.ts";
import { type CommandDetail, JSON_OPTION } from "../command.ts";
import { warnOfUnreachable } from "../notes.ts";

/** Maximum number of nodes listed for each run. */
const SHOWN = 6;

/** Lists runs by their processes and containers, so it also finds runs whose files or runner are gone. */
export const psCommand: CommandDetail = {
  options: [JSON_OPTION],
  examples: [
    ["ps", "list runs in progress, networks left up, and leftovers"],
    ["ps --json", "the same as JSON"],
  ],
  async run(args, { output, env }) {
    const present = await presentRuns(env, systemClock);
    warnOfUnreachable(present);
    const runs = present.runs.map(describe);
    if (args.has("json")) return output.write(`${JSON.stringify(runs, null, 2)}\n`);
    if (runs.length === 0) return output.write("no run has processes, containers or pods\n");
    const rows = runs.map((run) => [
      run.run,
      run.state,
      run.ageMs === null ? "" : formatDuration(Math.floor(run.ageMs / 1_000) * 1_000),
      run.runner === null ? "gone" : `pid ${run.runner}`,
      run.guardian === null ? "gone" : `pid ${run.guardian}`,
      nodesText(run),
    ]);
    output.write(tableText([["RUN", "STATE", "AGE", "RUNNER", "GUARDIAN", "NODES"], ...rows]));
    if (runs.some(({ state }) => state === "in-cluster"))
      output.write("\nFetch a run from its Job with: nomos-run follow RUN\n");
    if (runs.some(({ state }) => state === "leftover")) output.write("\nRemove leftovers with: nomos-run clean\n");
  },
};

function describe({ runId, state, runner, guardian, processes, things, from, inCluster }: PresentRun) {
  const nodes = processes.filter(({ role }) => role === "node");
  const containers = things.filter(({ kind }) => kind === "container");
  const ages = [...processes, ...(guardian ? [guardian] : [])].map(ageMs);
  return {
    run: runId,
    state,
    /** The machine that the runner is on, if it isn't this one. */
    ...(from !== undefined && { from }),
    /** Age of the run's oldest live process; null if it has none. */
    ageMs: ages.length === 0 ? null : Math.round(Math.max(0, ...ages)),
    runner: runner?.pid ?? null,
    guardian: guardian?.pid ?? null,
    nodes: nodes.map(({ node, pid, paused }) => ({ name: node ?? "?", pid, paused })),
    containers: containers.map(({ id, name, node, paused }) => ({ name: node ?? name, id: shortId(id), paused })),
    networks: things.filter(({ kind }) => kind === "network").map(({ name }) => name),
    ...(inCluster && { namespace: inCluster.place.namespace, pods: inCluster.pods }),
  };
}

function nodesText({ nodes, containers, networks, from, namespace, pods = [] }: ReturnType<typeof describe>): string {
  const all = [
    ...nodes.map(({ name, pid, paused }) => `${name} (${pid}${paused ? ", paused" : ""})`),
    ...containers.map(({ name, id, paused }) => `${name} (container ${id}${paused ? ", paused" : ""})`),
    ...pods.map(({ name }) => name),
  ];
  const some = all.slice(0, SHOWN);
  if (all.length > SHOWN) some.push(`and ${all.length - SHOWN} more`);
  if (all.length === 0) some.push(networks.length === 0 ? "none" : `none; networks ${networks.join(", ")}`);
  if (namespace !== undefined) some.push(`in the namespace ${namespace}`);
  return [...some, ...(from === undefined ? [] : [`started on ${from}`])].join(", ");
}
