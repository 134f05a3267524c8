import type { NodeStarts } from "../../../model/backend/cluster.ts";
import type { StartSettings } from "../../../model/node/start-settings.ts";
import { kindName } from "../../../model/traits.ts";
import { readJsonObject, readName } from "../../../plan/read.ts";
import { shown } from "../../../plan/shown.ts";
import { unknownProgram } from "../../../plan/topology/programs.ts";
import { argument, wrongUse } from "../failure.ts";
import type { StepTools } from "../tools.ts";
import { nodeNames } from "./known.ts";
import type { StartOptions } from "./step-node.ts";

export const SETTINGS = ["peers", "downloadFrom", "args", "patch", "program"] as const;

/** @throws CodedError NR-STEP-USE if the run can't start its nodes */
export function startsOf({ ctx: { cluster } }: StepTools, call: string): NodeStarts {
  if (cluster.starts) return cluster.starts;
  throw wrongUse(`${call} needs nodes that this run has started`, "Run the scenario on a network of its own.");
}

/** Returns the settings of a node's next start: its earlier ones, with these options on top. */
export function settingsWith(tools: StepTools, call: string, name: string, options: StartOptions): StartSettings {
  const { bound, ctx } = tools;
  // If the run is attached to another run's network, that other run starts the node, and always with its previous
  // settings. So a start is possible there only without new options.
  const isAsBefore = SETTINGS.every((option) => !(option in options));
  if (isAsBefore && !ctx.cluster.starts && tools.able.includes("node.stop")) return {};
  const program = options.program !== undefined && { program: readProgram(tools, call, options.program) };
  const known = bound.startSettings ?? [];
  const unknown = SETTINGS.find((option) => options[option] !== undefined && !known.includes(option));
  if (unknown) {
    throw wrongUse(
      `${kindName(ctx.nodeKind.name)} nodes can't start with ${unknown}`,
      `They take ${known.join(", ")}.`,
    );
  }
  const { downloadFrom: sources, ...earlier } = startsOf(tools, call).settingsOf(name);
  const given = (option: "peers" | "downloadFrom") =>
    // Test for the key, not for its value. `{ peers: node }` has the value undefined if the network lacks that node,
    // and that must be an error rather than count as no peers.
    option in options ? peerNames(tools, option, name, options[option]) : undefined;
  const apart = ctx.plan.topology.startedBySteps && known.includes("peers") ? [] : undefined;
  const dialled = given("peers") ?? earlier.peers ?? apart;
  // If `peers` is given, also drop the earlier `downloadFrom` nodes. They would otherwise be added to the peers again.
  const downloadFrom = given("downloadFrom") ?? (options.peers === undefined ? sources : undefined);
  return {
    ...earlier,
    ...program,
    ...(dialled && { peers: [...new Set([...dialled, ...(downloadFrom ?? [])])] }),
    ...(downloadFrom && { downloadFrom }),
    ...(options.args !== undefined && { args: readArgs(options.args) }),
    ...(options.patch !== undefined && { patch: argument(readJsonObject("patch", options.patch)) }),
  };
}

/**
 * Returns the names of the peers that a node is to dial. They must be its neighbours in the network's layout, because
 * link faults and checks know only those links.
 */
export function peerNames({ ctx }: StepTools, option: string, name: string, nodes: unknown): readonly string[] {
  const peers = [...new Set(nodeNames(option, nodes))];
  if (peers.includes(name)) throw wrongUse(`${option}: ${name} can't be its own peer`, "Name other nodes.");
  const { neighbours } = ctx.cluster.node(name).planned;
  const stranger = peers.find((peer) => !neighbours.includes(peer));
  if (stranger === undefined) return peers;
  throw wrongUse(
    `${option}: the layout ${ctx.plan.topology.layout} has no link between ${name} and ${stranger}`,
    "Use startedBySteps() or networkFull(), which allow every link.",
  );
}

export function readProgram({ ctx }: StepTools, call: string, written: unknown): string {
  const name = argument(readName(call, written));
  const [unknown] = unknownProgram(name, ctx.plan.programs);
  if (unknown) throw wrongUse(`${call}: ${unknown.message}`, unknown.hint);
  return name;
}

function readArgs(args: unknown): readonly string[] {
  if (Array.isArray(args) && args.every((arg) => typeof arg === "string" && !arg.includes("\0"))) return [...args];
  throw wrongUse(`args needs a list of strings, not ${shown(args)}`, 'Write args: ["--flag", "value"].');
}
