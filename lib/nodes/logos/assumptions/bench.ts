/** The small test network on which the assumptions about a build are checked. */

import type { Clock } from "../../../core/clock.ts";
import { CodedError, errorText } from "../../../core/errors.ts";
import { Turns } from "../../../core/turns.ts";
import { waitFor } from "../../../core/wait.ts";
import type { Binding, BoundNode } from "../../../model/backend/binding.ts";
import type { Exit } from "../../../model/backend/spawner.ts";
import type { HeaderId } from "../../../model/chain/types.ts";
import type { Json } from "../../../model/json.ts";
import { DEFAULT_EPOCH, DEFAULT_MINING } from "../../../model/node/chain-definition.ts";
import type { DecodedBlock, LedgerReader } from "../../../model/node/chain-ledger.ts";
import type { NodeClient, Transport } from "../../../model/node/node-client.ts";
import type { Reply, ServiceClient } from "../../../model/node/node-services.ts";
import type { ChainFeature } from "../../../model/operations.ts";
import type { PeerLink } from "../../../model/peer.ts";
import type { Caller } from "../../client/caller.ts";
import { peerId } from "../../real/keys.ts";
import { type NetworkPlan, sampleNetwork } from "../../real/network.ts";
import { type Ability, isAbleTo, isWhole, type NodeDialect } from "../dialect.ts";
import type { ChainFiles } from "../files/definition.ts";
import { NO_BLEND } from "../files/deployment.ts";
import { overlaid } from "../files/overlaid.ts";
import { nodeKeys } from "../keys.ts";
import type { NoteKeeper } from "../note-scheme.ts";
import type { LogosProgram } from "../program.ts";
import { askingAgain } from "../transactions/late-wallet.ts";
import { parseYaml } from "../unknown/document.ts";

/** The first node has nearly all stake, so the chain has no forks. */
export const LEADER = "validator-0";
export const FOLLOWER = "validator-1";
/** The node that runs alone on a separate chain, whose first epochs have passed without a block. */
export const SOLO = "validator-2";

export const EVERY_RUN = "every run";

/** Blocks come as often as every build allows: the lottery of private notes needs an f below 0.632. */
const SLOTS = { slotMs: 1_000, f: 0.6, chainStartMs: 0 };
/**
 * The length of an epoch's phases. It makes the first epoch last longer than all checks of a build, because gas prices
 * change between epochs.
 */
const PHASE = 100;
const SAMPLE = sampleNetwork({ [LEADER]: "validator", [FOLLOWER]: "validator" }, SLOTS).plan;
export const PLAN: NetworkPlan = {
  seed: "doctor",
  consensus: { ...SAMPLE.consensus, k: 5 },
  topology: {
    ...SAMPLE.topology,
    nodes: SAMPLE.topology.nodes.map((node) => ({ ...node, stake: node.name === LEADER ? 100_000 : 1 })),
  },
  wallets: { count: 35, totalFunds: 350 },
  chain: {
    blend: { ...NO_BLEND, providers: 1 },
    epoch: { stakeStabilization: PHASE, nonceBuffer: PHASE, nonceStabilization: PHASE },
  },
};

export function soloPlan(program: LogosProgram): NetworkPlan {
  return {
    ...PLAN,
    topology: sampleNetwork({ [SOLO]: "validator" }, SLOTS).plan.topology,
    wallets: { count: 0, totalFunds: 0 },
    chain: { epoch: DEFAULT_EPOCH, ...(isAbleTo(program.dialect, "mining") && { mining: DEFAULT_MINING }) },
  };
}

export const peerIdOf = (node: string) => peerId(nodeKeys(PLAN.seed, node).peer.public);

function limited(assumption: Assumption, suits: (dialect: NodeDialect) => boolean): Assumption {
  return { ...assumption, appliesTo: (site) => suits(site.program.dialect) && (assumption.appliesTo?.(site) ?? true) };
}

/** Limits an assumption to the builds that have an ability. Every build whose files another tool writes has fees. */
export function needing(ability: Ability, assumption: Assumption): Assumption {
  return limited(assumption, (dialect) => isAbleTo(dialect, ability) || (ability === "fees" && !isWhole(dialect)));
}

/** Limits an assumption to the builds whose notes allow a feature. */
export function allowing(feature: ChainFeature, assumption: Assumption): Assumption {
  return limited(assumption, ({ notes }) => !notes.lacks.includes(feature));
}

/** Returns the keys of a node of the test network. */
export const keysOf = ({ program }: Pick<Site, "program">, node: string) =>
  nodeKeys(PLAN.seed, node, program.dialect.notes.keyRule);

export function keeperFor({ program, chain, clock }: Site): NoteKeeper | undefined {
  return program.dialect.notes.keep?.({
    plan: PLAN,
    deployment: parseYaml(chain.deployment, "the deployment file"),
    genesisId: chain.genesisId,
    clock,
    saved: [],
  });
}

export interface Start {
  /** Starts the node in a new folder, with a copy of its state or with none. */
  readonly state?: "copy" | "none";
  readonly patch?: Json;
  /** Moves slot 0. */
  readonly laterByMs?: number;
}

export interface BenchProcess {
  readonly bound: BoundNode;
  readonly transport: Transport;
  start(start?: Start): Promise<void>;
  /** Sends SIGINT, and kills the node if it doesn't exit in time. */
  stop(graceMs: number): Promise<Exit | null>;
  pause(ms: number): Promise<void>;
  /** Returns how the node ended; null while it runs. */
  exit(): Exit | null;
  log(): Promise<string[]>;
}

export interface BenchNode extends BenchProcess {
  readonly client: NodeClient;
  readonly caller: Caller;
  readonly services: ServiceClient;
  readonly reader: LedgerReader;
}

/** The nodes and their files. */
export interface Site<Node = BenchProcess> {
  readonly program: LogosProgram;
  readonly chain: ChainFiles;
  readonly binding: Binding;
  /**
   * The error with which the program refused a configuration that has a Blend provider; null if it accepted one. After
   * a refusal, the test network runs without a provider.
   */
  readonly blendRefusal: string | null;
  readonly timeServer: string | null;
  readonly leader: Node;
  readonly follower: Node;
  readonly solo: Node;
  /** Connects the test peer to one of these nodes. */
  joinPeer(node: BenchProcess): Promise<PeerLink>;
  readonly clock: Clock;
  readonly wallNow: () => number;
  readonly signal: AbortSignal;
}

/** The test network, as the check of one assumption sees it. */
export interface Bench extends Site<BenchNode> {
  /** The blocks that the checks have read so far. */
  readonly blocks: Map<HeaderId, DecodedBlock>;
  /** A description of each unexpected exit of a node. */
  readonly exits: readonly string[];
  /** Returns true if a node has exited by itself during this check, so that waiting any longer is useless. */
  readonly hasLostNode: () => boolean;
  /** Returns the time at which a wallet last made a proof. */
  readonly lastProofAt: () => number;
}

/** A behaviour of the real node that nomos-run relies on, and that `doctor` checks for a given build. */
export interface Assumption {
  readonly name: string;
  /** The features of nomos-run that rely on this behaviour of the node. */
  readonly usedBy: string;
  /** The assumption is checked only if these others hold, so that one difference is reported only once. */
  readonly needs: readonly Assumption[];
  /** Set if the check stops nodes. It then waits for all checks that are listed before it. */
  readonly disturbs?: true;
  /** Limits the assumption to some builds. Absent if it applies to every release. */
  readonly appliesTo?: (site: Site) => boolean;
  /** Checks the assumption, and throws an error that describes any difference. */
  try(bench: Bench): Promise<unknown>;
}

export function assume(
  name: string,
  usedBy: string,
  needs: readonly Assumption[],
  attempt: Assumption["try"],
): Assumption {
  return { name, usedBy, needs, try: attempt };
}

/** Creates an assumption about a route that the check of another assumption already calls. */
export function shownBy(other: Assumption, route: string, usedBy: string): Assumption {
  return assume(route, usedBy, [other], async () => undefined);
}

export function valueOf<T>(reply: Reply<T>): T {
  if ("refusal" in reply) throw differs(`the node refuses it: ${reply.refusal}`);
  return reply.value;
}

export function differs(how: string): CodedError {
  return new CodedError("NR-NODE-FORM", how);
}

export function same(what: string, found: unknown, expected: unknown): void {
  const [said, own] = [JSON.stringify(found), JSON.stringify(expected)];
  if (said !== own) throw differs(`${what} is ${said}, not ${own}`);
}

/**
 * How long a check waits for the chain. A block takes about a second, and the rest leaves room for slow proofs on a
 * busy machine.
 */
export const PATIENCE_MS = 45_000;

export const asksForProof = ({ method, path }: { method: string; path: string }) =>
  method === "POST" && path.startsWith("/wallet/") && !path.startsWith("/wallet/notes/");

/**
 * Returns the transport that all checks share for one node. Checks run concurrently, and a wallet answers nothing while
 * it makes a proof. So this transport sends proof requests one at a time, and tolerates slow answers.
 */
export function patient(transport: Transport): Transport {
  const proofs = new Turns();
  const request: Transport["request"] = (sent) => {
    const send = () => transport.request({ ...sent, timeoutMs: PATIENCE_MS });
    return asksForProof(sent) ? proofs.take(send) : send();
  };
  return askingAgain(overlaid(transport, { request }));
}

/**
 * Waits until `look` returns a value. The deadline restarts while other checks make proofs, because proving slows a
 * node's blocks. The number of those proofs is fixed, so the wait still ends.
 */
export async function until<T>(
  bench: Bench,
  what: string,
  look: () => Promise<T | undefined | null | false>,
): Promise<T> {
  for (;;) {
    const late = bench.clock.now() + PATIENCE_MS / 2;
    try {
      return await untilDeadline(bench, what, look);
    } catch (thrown) {
      if (!(thrown instanceof CodedError) || thrown.code !== "NR-CORE-DEADLINE" || bench.lastProofAt() < late)
        throw thrown;
    }
  }
}

/** Polls `look` until the deadline. It retries if a node is slow or still starting. */
function untilDeadline<T>(
  { clock, signal, hasLostNode }: Bench,
  what: string,
  look: () => Promise<T | undefined | null | false>,
): Promise<T> {
  return waitFor<T>({
    clock,
    signal,
    what,
    timeoutMs: PATIENCE_MS,
    intervalMs: 250,
    async look() {
      if (hasLostNode()) throw new CodedError("NR-NODE-UNREACHABLE", "a node has ended");
      try {
        const value = await look();
        return value ? { done: true, value } : { done: false, seen: "nothing of it" };
      } catch (thrown) {
        const isAway = thrown instanceof CodedError && ["NR-NODE-UNREACHABLE", "NR-NODE-TIMEOUT"].includes(thrown.code);
        if (!isAway) throw thrown;
        return { done: false, seen: errorText(thrown) };
      }
    },
  });
}
