import { CodedError, must } from "../../core/errors.ts";
import { withVariables } from "../../deployers/node-variables.ts";
import { foldWipes } from "../../expectations/judging/wipes.ts";
import { openTimeServer } from "../../host/machine/time-server.ts";
import type { Capability } from "../../model/backend/capability.ts";
import type { Cluster } from "../../model/backend/cluster.ts";
import type { Deployment, FoundChain } from "../../model/backend/deployer.ts";
import type { Spawner } from "../../model/backend/spawner.ts";
import type { Genesis } from "../../model/chain/types.ts";
import { feedIntervalMs } from "../../model/evidence/measured.ts";
import type { SeenBlock } from "../../model/feed.ts";
import { bootstrapMs } from "../../model/node/chain-definition.ts";
import { genesisOf } from "../../model/node/node-kind.ts";
import type { BoundNodes, MetricsUrlOf, PreparedNodes } from "../../model/node/node-program.ts";
import { hasSteps } from "../../model/steps.ts";
import { nodeKindHas, runsIn } from "../../model/traits.ts";
import { needsOf } from "../../plan/checks/capabilities.ts";
import { pollUnitMs } from "../../plan/clock.ts";
import { ClusterFeed } from "../feed/block-feed.ts";
import { BlockNews } from "../feed/block-news.ts";
import { ChainHealth } from "../health/chain.ts";
import { ServiceHealth } from "../health/service.ts";
import { withServices } from "../health/with-services.ts";
import { keepConnected } from "../keep-connected.ts";
import type { Network, Run } from "../run.ts";
import { openWithServices } from "../services/deployment.ts";
import { type Origin, openOrigin } from "../snapshots/origin.ts";
import { makeWallets, walletsOf } from "../wallets.ts";
import { watchStrangers } from "../watch-strangers.ts";

/** Starts all nodes, and follows them until the network is taken down. */
export async function deploy(run: Run, reserved: Reserved): Promise<Network> {
  const { plan, stages, teardown } = run;
  const { deployment, nodes, genesis, chainStart, needs } = reserved;
  const cluster = await stages.run("deploy", (signal) => deployment.deploy(nodes, signal));
  const dead = new Set<string>();
  cluster.onEnd((end) => {
    if (!end.expected) dead.add(end.node);
  });
  const found = deployment.found?.();
  const followed = follow(run, cluster, reserved, found);
  const health = withServices(followed.health, run, cluster);
  teardown.background("the block feed", (over) => health.follow(over));
  teardown.background("the dialling of lost peers", (over) =>
    keepConnected(cluster, nodes, { clock: run.clock, events: run.recorder, isFast: plan.clock === "fast" }, over),
  );
  if (mayHaveStrangers(run)) {
    const beside = run.realTime?.ignore ?? (<T>(work: () => T) => work());
    teardown.background("the watch for other users", (over) =>
      // The watch sleeps in real time, which must not hold back the fast clock.
      beside(() => watchStrangers(nodes.binding.nodes, over)).catch((thrown: unknown) => run.broken.abort(thrown)),
    );
  }
  const ownWallets = () => (run.nodeKind.chain?.keptWallets ? [] : walletsOf(plan, genesis));
  const wallets = found?.wallets ?? ownWallets();
  const leftDown = new Set(plan.topology.startedBySteps ? plan.topology.nodes.map(({ name }) => name) : []);
  const commandFiles = new Set<string>();
  return {
    access: nodes,
    needs,
    cluster,
    dead,
    leftDown,
    commandFiles,
    lastLooks: [],
    chainStart,
    ...followed,
    health,
    wallets,
  };
}

/**
 * Returns true if other users could change the run's verdict through real nodes that it has started. The forwards to
 * pods refuse them, and a network that only stays up for its user has no verdict to protect.
 */
function mayHaveStrangers({ deployer, keep, nodeKind, plan }: Run): boolean {
  const isReachable = nodeKindHas(nodeKind.name, "isReal") && !runsIn(plan.deployer, "pods");
  return isReachable && !deployer.attaches && keep !== "on-success";
}

/**
 * Maximum polling interval in a simulation, in ms. On other backends the interval grows with the number of nodes to
 * limit load. Simulated requests are free, whereas every slot spent waiting costs a lottery draw on each node.
 */
const MOST_SIMULATED_PAUSE_MS = 2_000;

function follow(
  { act, clock, deployer, isControlled, nodeKind, plan, recorder, wallAtStart }: Run,
  cluster: Cluster,
  reserved: Reserved,
  found: FoundChain | undefined,
): Pick<Network, "feed" | "health"> {
  const nodes = plan.topology.nodes.length;
  const most = deployer.simulate ? MOST_SIMULATED_PAUSE_MS : Number.POSITIVE_INFINITY;
  // Poll at the normal rate if the control API may fast-forward the clock, because frequent polls would slow that down.
  const maySkip = isControlled && plan.clock;
  const isAwaited = !maySkip && !deployer.simulate && !deployer.attaches && (hasSteps(plan) || act !== undefined);
  const feed = new ClusterFeed({
    cluster,
    root: found?.root ?? firstBlock(reserved),
    learnsRoot: reserved.nodes.genesisId === null,
    recent: found?.recent,
    clock,
    events: recorder,
    altering: nodeKind.chain?.protocol && { keys: nodeKind.chain.protocol.alteringKeys, programs: plan.programs },
    bootstrapMs: bootstrapMs(plan),
    leaders: nodeKind.chain?.leaders?.(plan) ?? new Map<string, string>(),
    leadersOf: reserved.nodes.leadersOf,
    logged: nodeKind.chain?.proposalIn && {
      proposalIn: nodeKind.chain.proposalIn,
      evictedIn: nodeKind.chain.evictedIn,
      wallAtStart,
    },
    news: plan.clock && !isAwaited ? new BlockNews(clock, pollUnitMs(plan)) : undefined,
    intervalMs: Math.min(most, feedIntervalMs(plan.consensus.slotMs, nodes, isAwaited)),
  });
  const { service } = nodeKind;
  if (service) return { feed, health: new ServiceHealth(service, { cluster, clock, events: recorder }) };
  const isFound = found !== undefined;
  const lookMs = Math.min(most, Math.max(20, nodes * 3));
  return { feed, health: new ChainHealth({ plan, cluster, feed, clock, events: recorder.events, isFound, lookMs }) };
}

function firstBlock({ nodes, genesis }: Reserved): SeenBlock {
  const id = nodes.genesisId ?? genesis.id;
  return { id, parent: "0".repeat(64), height: 0, slot: 0, txs: [], messages: [] };
}

/** A network whose addresses and genesis are known. */
interface Reserved {
  readonly deployment: Deployment;
  readonly nodes: BoundNodes;
  readonly genesis: Genesis;
  readonly needs: readonly Capability[];
  /** The time of slot 0 on the run's clock. */
  readonly chainStart: number;
}

/**
 * Creates the genesis, and reserves the nodes' addresses.
 * @param preparedHere null if the deployment prepares the nodes itself
 */
export async function reserve(run: Run, preparedHere: PreparedNodes | null): Promise<Reserved> {
  const { clock, folder, nodeKind, plan, recorder, signal, stages } = run;
  if (!nodeKind.chain?.keptWallets) await makeWallets(plan, { clock, events: recorder, signal });
  const genesis = genesisOf(nodeKind, plan);
  const needs = needsOf(plan, run.registry, run.customs).flatMap(({ capabilities }) => capabilities);
  const origin = await originOf(run);
  const deployment = openDeployment(run, genesis, needs, origin?.states);
  const nodes = await stages.run("reserve", async (inner) => {
    const prepared = preparedHere ?? must(await deployment.prepare?.(inner), "the nodes' program");
    const addresses = await deployment.reserve(prepared, inner);
    const reserved = origin?.bind(addresses, prepared) ?? addresses;
    const gateway = deployment.gateway?.() ?? "127.0.0.1";
    const receiveMetrics = () => receiverOf(run, gateway);
    const giveUp = (error: CodedError) => run.broken.abort(error);
    const variables = withVariables(prepared, ({ name }, node) => ({
      ...run.counts?.variablesOf(name, node),
      ...plan.nodeEnv,
    }));
    return await variables.bind(reserved, {
      genesis,
      gateway,
      needs,
      receiveMetrics,
      giveUp,
      clock,
      snapshot: origin?.manifest,
      wipesOf: (name) =>
        foldWipes(recorder.events).filter(({ node }) => node === name).length +
        recorder.events.filter((event) => event.type === "node.wiped" && event.node === name).length,
      events: recorder,
      ...(run.realTime && { wallNow: wallOf(run), timeServer: await timeServerOf(run, gateway) }),
      ...deployment.services,
    });
  });
  origin?.confirm(nodes.genesisId ?? genesis.id);
  const { binding } = nodes;
  await folder.writeJson("binding.json", run.redact(binding));
  const chainStart = binding.chainStartMs - run.wallAtStart;
  recorder.emit("chain.scheduled", { chainStart, slotMs: plan.consensus.slotMs });
  return { deployment, nodes, genesis, needs, chainStart };
}

function wallOf({ wallAtStart, clock }: Run): () => number {
  return () => Math.floor(wallAtStart + clock.now());
}

/** Starts a server that tells the nodes the time of the run's own clock. */
function timeServerOf(run: Run, gateway: string): Promise<string> {
  const over = new AbortController();
  run.teardown.push("the time server", async () => over.abort());
  return openTimeServer(gateway, 0, { clock: run.clock, wallNow: wallOf(run) }, over.signal);
}

async function receiverOf({ keep, recorder, teardown }: Run, gateway: string): Promise<MetricsUrlOf | null> {
  // Don't collect metrics if the nodes outlive this process, because they would then log an error at each push.
  if (keep === "on-success") return null;
  // Imported on demand: only real nodes push metrics, and the decoder is slow to load.
  const { receiveMetrics } = await import("../telemetry/metrics-receiver.ts");
  return await receiveMetrics(gateway, recorder, teardown);
}

/** A stub for runs without processes: simulated nodes run in this process, and attached runs start no nodes. */
const NO_PROCESSES: Spawner = {
  spawn: async ({ name }) => {
    throw new CodedError("NR-CORE-INTERNAL", `a run without a guardian tried to start a process for ${name}`);
  },
  signal: async () => false,
  write: async () => false,
  atEnd: async () => undefined,
};

async function originOf(run: Run): Promise<Origin | undefined> {
  const {
    outside = (work) => work(),
    plan: { snapshot },
  } = run;
  return snapshot && (await outside(() => openOrigin(run, snapshot)));
}

function openDeployment(
  run: Run,
  genesis: Genesis,
  needs: readonly Capability[],
  states: Origin["states"] | undefined,
): Deployment {
  const { broken, recorder, teardown } = run;
  const deployment = openWithServices(run, {
    runId: run.runId,
    plan: run.plan,
    nodeKind: run.nodeKind,
    genesis,
    folder: run.folder.path,
    clock: run.clock,
    ...(run.realTime && { wallNow: wallOf(run) }),
    spawner: run.guardian ?? NO_PROCESSES,
    inventory: run.inventory,
    events: recorder,
    needs,
    states,
  });
  const remove = async (signal: AbortSignal) => {
    const left = await deployment.sweep(signal);
    for (const { kind, id, remove } of left) {
      recorder.emit("warning", { text: `${kind} ${id} could not be removed; remove it with: ${remove}` });
    }
  };
  teardown.push("the deployment", remove, deployment.handOver?.bind(deployment));
  void deployment.lost?.then((error) => broken.abort(error));
  return deployment;
}
