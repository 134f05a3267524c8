import * as v from "valibot";
import type { Cluster, NodeControl } from "../model/backend/cluster.ts";
import type { LinkCondition } from "../model/conditions.ts";
import { EVENT_SCHEMAS, type EventData } from "../model/events/events.ts";
import { connectedGroups } from "../model/evidence/folds/peering.ts";
import { richest } from "../model/evidence/folds/reach.ts";
import { linkFaultsOf } from "../workloads/faults/run/links.ts";
import { overriding } from "./own-listeners.ts";
import type { Run } from "./run.ts";

type Call = EventData<"control.called">;
type Caller = Pick<Call, "by" | "inStep">;

/**
 * Wraps the cluster for code that controls nodes directly instead of through a planned fault. Each control call is
 * recorded before it acts, so that any outage that follows has a known cause.
 */
export function withRecordedControl({ recorder }: Pick<Run, "recorder">, cluster: Cluster, caller: Caller): Cluster {
  const { control } = cluster;
  const links = linkFaultsOf(cluster);
  const recorded = async (
    about: Omit<Call, keyof Caller>,
    signal: AbortSignal | undefined,
    act: () => Promise<void>,
  ) => {
    // Validate the arguments first, because an invalid one would make the recorded events unreadable.
    if (about.call !== "setLinks" && about.call !== "release") cluster.node(about.target as string);
    const { issues: [issue] = [] } = v.safeParse(EVENT_SCHEMAS["control.called"], { ...caller, ...about });
    if (issue) throw new TypeError(`control.${about.call}: ${v.getDotPath(issue)}: ${issue.message}`);
    recorder.emit("control.called", { ...caller, ...about });
    const call = recorder.events.findLast(({ type }) => type === "control.called")?.seq ?? 0;
    try {
      await act();
    } catch (thrown) {
      // Don't record an aborted call as failed, because it may still take effect.
      if (!signal?.aborted) recorder.emit("control.failed", { call });
      throw thrown;
    }
  };
  const onNode =
    (call: "restart" | "stop" | "start" | "kill" | "pause" | "resume" | "wipe") =>
    (node: string, signal?: AbortSignal) =>
      recorded({ call, target: node }, signal, () => control[call](node, signal));
  const { setDisk } = control;
  const own: NodeControl = {
    restart: onNode("restart"),
    stop: onNode("stop"),
    start: onNode("start"),
    kill: onNode("kill"),
    pause: onNode("pause"),
    resume: onNode("resume"),
    wipe: onNode("wipe"),
    async setLinks(given, signal) {
      const conditions = given.map((link) => ({ ...link }));
      const cutOff = cutOffBy(conditions, cluster);
      await recorded({ call: "setLinks", conditions, cutOff }, signal, () =>
        links.setByCall(control, conditions, signal),
      );
    },
    setClockOffset: (node, offsetMs, signal) =>
      recorded({ call: "setClockOffset", target: node, offsetMs }, signal, () =>
        control.setClockOffset(node, offsetMs, signal),
      ),
    ...(setDisk && {
      setDisk: (node, condition, signal) =>
        recorded({ call: "setDisk", target: node, condition }, signal, () => setDisk(node, condition, signal)),
    }),
    release: (signal) =>
      recorded({ call: "release" }, signal, () => {
        links.forget();
        return control.release(signal);
      }),
  };
  return overriding(cluster, { control: own });
}

/**
 * Returns the nodes and services that these link faults isolate. Nodes forward messages, so a node is isolated only if
 * no other path is left. A service has only its direct links.
 */
function cutOffBy(conditions: readonly LinkCondition[], cluster: Cluster): string[] {
  const dropped = conditions.filter(({ loss }) => loss === 1);
  const nodes = cluster.nodes().map(({ planned }) => planned);
  const groups = connectedGroups(nodes, new Set(dropped.map(({ from, to }) => `${from}>${to}`)));
  const main = new Set(richest(groups).map(({ name }) => name));
  const apart = nodes.map(({ name }) => name).filter((name) => !main.has(name));
  const services = dropped
    .map(({ from, to }) => [from, to])
    .filter((ends) => !ends.some((name) => apart.includes(name)))
    .flatMap((ends) => ends.filter((name) => !main.has(name)));
  return [...new Set([...apart, ...services])];
}
