import { formatDuration } from "../../../core/duration.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import type { StartSettings } from "../../../model/node/start-settings.ts";
import { programsIn } from "../../../model/programs.ts";
import { kindName } from "../../../model/traits.ts";
import { readDuration } from "../../../plan/read.ts";
import { whyNoChange } from "../../faults/fit.ts";
import { lookForProgram } from "../../faults/kinds/upgrade.ts";
import { checkKeys } from "../check.ts";
import { argument, StepFailure, wrongUse } from "../failure.ts";
import { Outlook } from "../outlook.ts";
import type { Sight } from "../sight.ts";
import type { StepTools } from "../tools.ts";
import { Launch } from "./launch.ts";
import { peerNames, readProgram, SETTINGS, settingsWith, startsOf } from "./start-options.ts";
import { askEach } from "./state-waits.ts";
import type { Lifecycle, StartOptions } from "./step-node.ts";
import { nodesText, runningNode } from "./views.ts";

/** A node answers within seconds, but a busy machine or a long stored chain can slow it down. */
const ANSWER_MS = 60_000;
/** A real node gives up a handshake after 5 s. */
const DIAL_TIMEOUT_MS = 6_000;

export function lifecycle(tools: StepTools, name: string): Lifecycle {
  const { signal } = tools.ctx;
  const end = (verb: "stop" | "kill") => () =>
    tools.step({ title: `${verb} ${name}`, nodes: [name] }, async () => {
      tools.leftDown.add(name);
      await tools.control[verb](name, signal);
    });
  const begin =
    (verb: "start" | "restart") =>
    (options: StartOptions = {}) => {
      checkKeys(verb, options, [...SETTINGS, "within"]);
      const settings = settingsWith(tools, verb, name, options);
      const withinMs = deadlineOf(options);
      return tools.step({ title: `${verb} ${name}${described(settings)}`, nodes: [name], withinMs }, async () => {
        if (verb === "restart") await tools.control.stop(name, signal);
        await start(tools, name, settings, withinMs);
      });
    };
  return {
    start: begin("start"),
    stop: end("stop"),
    kill: end("kill"),
    restart: begin("restart"),
    upgrade: (program, options = {}) => upgrade(tools, name, program, options),
    connect: (other, options = {}) => connect(tools, name, other, options),
  };
}

function deadlineOf({ within }: Pick<StartOptions, "within">): number {
  return within === undefined ? ANSWER_MS : argument(readDuration("within", within));
}

/** Describes settings in a title: ` with the peer validator-0 and a patch`. */
function described({ peers = [], downloadFrom = [], args = [], patch, program }: StartSettings): string {
  const others = peers.filter((peer) => !downloadFrom.includes(peer));
  const parts = [
    ...(program === undefined ? [] : [`the program ${program}`]),
    ...(downloadFrom.length > 0 ? [`the chain of ${nodesText(downloadFrom)}`] : []),
    ...(others.length > 0 ? [`${nodesText(others)} as ${others.length === 1 ? "its peer" : "peers"}`] : []),
    ...(args.length > 0 ? ["further arguments"] : []),
    ...(patch === undefined ? [] : ["a patch"]),
  ];
  return parts.length === 0 ? "" : ` with ${parts.join(" and ")}`;
}

async function start(tools: StepTools, name: string, settings: StartSettings, withinMs: number): Promise<void> {
  const launch = new Launch(tools, name, settings);
  await launch.begin();
  launch.join();
  const wrong = await until(tools, [name], withinMs, () => launch.answers());
  if (!wrong) return;
  const expected = `${name} to answer within ${formatDuration(withinMs)} of its start`;
  throw new StepFailure({ nodes: [name], expected, seen: wrong.seen + (await launch.logEnd()) });
}

function upgrade(tools: StepTools, name: string, to: unknown, options: StartOptions): Promise<void> {
  const { cluster, signal } = tools.ctx;
  const program = readProgram(tools, "upgrade", to);
  checkKeys("upgrade", options, [...SETTINGS.filter((option) => option !== "program"), "within"]);
  const settings = { ...settingsWith(tools, "upgrade", name, options), program };
  const withinMs = deadlineOf(options);
  const same = whyNoChange({ program, targets: [name] }, programsIn(cluster));
  if (same !== null) throw wrongUse(`upgrade: ${same}`, "Name another program, or use start() or restart().");
  return tools.step({ title: `upgrade ${name} to ${program}`, nodes: [name], withinMs }, async () => {
    const { identity } = await cluster.observe(name);
    if (cluster.node(name).state === "running") await tools.control.stop(name, signal);
    await start(tools, name, settings, withinMs);
    const wrong = await until(tools, [name], withinMs, async () => {
      const look = await lookForProgram(tools.ctx, name, program, identity);
      return { holds: look.done, seen: look.done ? look.value : look.seen };
    });
    if (wrong) throw new StepFailure({ nodes: [name], expected: `${name} to run ${program}`, seen: wrong.seen });
  });
}

function connect(tools: StepTools, name: string, other: unknown, options: Pick<StartOptions, "within">): Promise<void> {
  const { bound, ctx } = tools;
  checkKeys("connect", options, ["within"]);
  const withinMs = deadlineOf(options);
  const [peer, ...more] = peerNames(tools, "connect", name, other);
  if (peer === undefined || more.length > 0) throw wrongUse("connect needs one node", "Write a.connect(b).");
  const starts = startsOf(tools, "connect");
  const nodes = [name, peer];
  return tools.step({ title: `connect ${name} to ${peer}`, nodes, withinMs }, async () => {
    const identity = bound.identityOf?.(peer);
    if (!identity || !runningNode(tools, name).client.dial) {
      throw wrongUse(
        `${kindName(ctx.nodeKind.name)} nodes can't connect while they run`,
        "Restart the node with other options.",
      );
    }
    const address = bound.contactOf?.(name, peer).address ?? identity.address;
    const call = { signal: ctx.signal, timeoutMs: DIAL_TIMEOUT_MS };
    const dial = async ({ client }: RunningNode) => {
      runningNode(tools, peer);
      if (!(await client.peerIds?.(call))?.includes(identity.peerId)) await client.dial?.(address, call);
      return { holds: true, seen: "they are connected" };
    };
    const wrong = await until(tools, nodes, withinMs, async () => (await askEach(tools, [name], dial))[0]);
    if (wrong) {
      const expected = `${name} to connect to ${peer} within ${formatDuration(withinMs)}`;
      throw new StepFailure({ nodes, expected, seen: wrong.seen });
    }
    const { peers, ...others } = starts.settingsOf(name);
    if (peers) starts.choose(name, { ...others, peers: [...new Set([...peers, peer])] });
    ctx.events.emit("node.dialled", { node: name, peers: [peer], atStart: false });
  });
}

/** Polls until an observation holds. Returns the last observation if the time is up, or if one of the nodes is down. */
async function until(
  tools: StepTools,
  nodes: readonly string[],
  withinMs: number,
  look: () => Promise<Sight | undefined>,
): Promise<Sight | undefined> {
  const { clock, cluster, signal } = tools.ctx;
  const deadline = clock.now() + withinMs;
  const outlook = new Outlook(tools, deadline);
  for (;;) {
    const isLast = clock.now() >= deadline || nodes.some((name) => cluster.node(name).state === "stopped");
    const sight = await look();
    if (sight?.holds) return undefined;
    if (isLast) return sight;
    if (sight) outlook.note(sight.seen);
    await clock.sleep(tools.lookMs, signal);
  }
}
