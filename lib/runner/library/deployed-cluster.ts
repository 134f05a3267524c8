import { join } from "node:path";
import { type Duration, durationMs } from "../../core/duration.ts";
import { CodedError } from "../../core/errors.ts";
import { waitFor } from "../../core/wait.ts";
import { apiUrlOf } from "../../model/backend/binding.ts";
import type { Node, NodeControl, RunningNode } from "../../model/backend/cluster.ts";
import type { TxHash } from "../../model/chain/types.ts";
import type { RunEvent } from "../../model/events/events.ts";
import type { BlockFeed } from "../../model/feed.ts";
import { namedWalletsOf, type OfferedWallet } from "../../model/node/offered-wallets.ts";
import type { Plan } from "../../model/plan.ts";
import type { Service } from "../../model/service.ts";
import type { Wallet } from "../../model/sign-ahead.ts";
import { shown } from "../../plan/shown.ts";
import { slownessMs } from "../../workloads/faults/slowness.ts";
import type { StepsFunction } from "../../workloads/steps/steps.ts";
import type { RunReport } from "../record/run-report.ts";
import { withRecordedControl } from "../recorded-control.ts";
import type { Network, Run } from "../run.ts";
import { HeldTime } from "./held-time.ts";
import { LibrarySteps } from "./library-steps.ts";
import { VerdictGuard, withFolder } from "./verdict-guard.ts";
import { WalletNotes } from "./wallet-notes.ts";

/** The timeout of a wait. The profile doesn't scale it. */
export interface Within {
  /** The wait fails after this time. */
  readonly within: Duration;
}

/** The address of a node, for your own clients. */
export interface NodeUrl {
  /** The URL of the node's HTTP API, without a trailing slash. */
  readonly apiUrl: string;
}

/**
 * A deployed network, for programs that drive it themselves. `await using` takes it down at the end of the scope, and
 * throws NR-LIB-VERDICT there if the run failed and the program hasn't read that from `close()`.
 */
export interface DeployedCluster<Wallets extends object = object> extends AsyncDisposable {
  /** The id of the run, which commands such as `why` take. */
  readonly runId: string;
  /** The plan as deployed, including its seed. */
  readonly plan: Plan;
  /** The absolute path of the run folder, which holds the logs, events and report. */
  readonly folder: string;
  /** The folder of the nodes' logs. */
  readonly logs: string;
  /** Events recorded so far. */
  readonly events: readonly RunEvent[];
  /** Current state of every node, validators first. Only running nodes have a client. */
  readonly nodes: readonly (Node & NodeUrl)[];
  /** Nodes that are running. */
  readonly running: readonly (RunningNode & NodeUrl)[];
  /**
   * Returns the node with this name, in its current state.
   * @throws CodedError NR-NODE-UNKNOWN
   * @example const { apiUrl } = cluster.node("validator-0");
   */
  node(name: string): Node & NodeUrl;
  /**
   * Returns one of the plan's services.
   * @throws CodedError NR-SERVICE-USE
   * @example const address = cluster.service("indexer").address();
   */
  service(name: string): Service;
  /** Starts, stops and pauses nodes, cuts and slows links, and shifts clocks. Every call is recorded. */
  readonly control: NodeControl;
  /** All blocks that any node has shown, and the canonical chain through them. */
  readonly feed: BlockFeed;
  /** The wallets that are funded at genesis. */
  readonly wallets: readonly Wallet[];
  /** The keys of the wallets that `.wallet` named, by their names. */
  readonly namedWallets: Readonly<Record<string, OfferedWallet>>;
  /**
   * Returns a wallet's balance, computed from the genesis and from all calls of `cluster.transfer`, including transfers
   * that aren't in the chain yet.
   * @example const balances = cluster.wallets.map((wallet) => cluster.balance(wallet));
   */
  balance(wallet: Pick<Wallet, "pk">): bigint;
  /**
   * Pays from one wallet to another. The call waits until the notes to be spent are in the chain, and then submits a
   * signed transfer. It resolves when a node has accepted the transfer.
   * @throws CodedError NR-LIB-FUNDS, NR-LIB-TX when the node refuses it, NR-NODE-*
   * @example const { tx } = await cluster.transfer({ from, to, value: 10n });
   */
  transfer(payment: {
    readonly from: Wallet;
    readonly to: Pick<Wallet, "pk">;
    readonly value: bigint;
    /** Name of the node to submit to; by default the first running one. */
    readonly via?: string;
  }): Promise<{ readonly tx: TxHash; readonly node: string }>;
  /**
   * Waits until the canonical chain holds a transaction, with at least `depth` blocks on top of it (0 by default).
   * @example await cluster.waitForTransaction(sent.tx, { within: "30s", depth: 2 });
   */
  waitForTransaction(tx: TxHash, options: Within & { readonly depth?: number }): Promise<void>;
  /**
   * Waits until every running node, or each of `nodes`, has a chain of at least this height.
   * @example await cluster.waitForHeight(10, { within: "60s" });
   */
  waitForHeight(height: number, options: Within & { readonly nodes?: readonly string[] }): Promise<void>;
  /**
   * Waits for a condition, which it checks 40 times a second.
   * @param look returns true if the condition holds, or else a description of the current state for the timeout error
   * @throws CodedError NR-CORE-DEADLINE
   * @example await cluster.waitFor("two nodes", () => cluster.running.length === 2 || "not yet", { within: "10s" });
   */
  waitFor(what: string, look: () => true | string | Promise<true | string>, options: Within): Promise<void>;
  /**
   * Runs steps, as a scenario's `.steps` does, and resolves with their result. After a failed step, the run has failed
   * and runs no further steps.
   * @throws CodedError NR-STEP-FAILED with the step's line, NR-STEP-USE
   * @example await cluster.steps(({ nodes, expect }) => expect(nodes).toShareTip());
   */
  steps<Result>(steps: StepsFunction<Wallets, Result>): Promise<Result>;
  /**
   * Judges the run by the plan's checks, takes everything down, and resolves with the report that `run.json`
   * holds. `close` never rejects. Further calls return the same report.
   * @example const { verdict } = await cluster.close();
   */
  close(): Promise<RunReport>;
}

const POLL_MS = 25;

/**
 * Number of slots to wait for a transfer's notes to reach the chain. If half of all slots have a block, only one
 * transfer in 10^9 takes longer.
 */
const NOTE_SLOTS = 30;

/** The functions and signals with which a deployed network is shut down. */
interface Ending {
  readonly close: () => Promise<RunReport>;
  /** Aborts when `close` is called. */
  readonly closed: AbortSignal;
  /** Called if the run has failed, but the user's program hasn't read the verdict. */
  readonly warn: (text: string) => void;
}

/** Creates the handle of a network that is up. */
export function deployedCluster(run: Run, network: Network, { close, closed, warn }: Ending): DeployedCluster {
  const { cluster, feed, wallets } = network;
  const { clock, plan, signal } = run;
  const folder = run.folder.path;
  const walletNotes = new WalletNotes(wallets);
  const over = AbortSignal.any([signal, closed]);
  const time = new HeldTime(run, over);
  const steps = new LibrarySteps(run, network, over);

  const checkOpen = () => {
    signal.throwIfAborted();
    if (!closed.aborted) return;
    throw new CodedError("NR-LIB-CLOSED", `the network of run ${run.runId} was closed`, {
      hint: "Deploy a new one. The evidence of this one is in the run folder.",
    });
  };
  const wait = async (what: string, look: () => true | string | Promise<true | string>, timeoutMs: number) => {
    await waitFor({
      clock,
      what,
      timeoutMs,
      intervalMs: POLL_MS,
      signal,
      async look() {
        checkOpen();
        const seen = await look();
        return seen === true ? { done: true, value: undefined } : { done: false, seen };
      },
    });
  };
  const hasTx = (tx: TxHash, depth: number) => {
    const found = feed.txDepth(tx);
    if (found !== undefined && found >= depth) return true;
    const height = `the chain is at height ${feed.head().height}`;
    return found === undefined ? `no block has it; ${height}` : `${found} blocks are on top of it; ${height}`;
  };

  const lent = <Some extends Node>(node: Some) => ({ ...time.node(node), apiUrl: apiUrlOf(node.bound) });
  let guarding: Promise<VerdictGuard> | undefined;
  const guard = () => (guarding ??= close().then((report) => new VerdictGuard(report)));
  const named = <Args extends unknown[], Result>(call: (...args: Args) => Promise<Result>) =>
    naming(folder, (...args: Args) => time.during(() => call(...args)));

  return {
    runId: run.runId,
    plan,
    folder,
    logs: join(folder, "logs"),
    get events() {
      return run.recorder.events;
    },
    get nodes() {
      return cluster.nodes().map(lent);
    },
    get running() {
      return cluster.running().map(lent);
    },
    node: (name) => lent(cluster.node(name)),
    service: (name) => cluster.service(name),
    control: whileOpen(withRecordedControl(run, cluster, { by: "library" }).control, checkOpen, named),
    feed,
    wallets,
    get namedWallets() {
      return Object.fromEntries(namedWalletsOf(plan, run.nodeKind).map((wallet) => [wallet.name, wallet]));
    },
    balance: (wallet) => walletNotes.balance(wallet),

    transfer: named(async ({ from, to, value, via }) => {
      checkOpen();
      const node = via === undefined ? cluster.running()[0] : cluster.node(via);
      if (node?.state !== "running") {
        throw new CodedError("NR-LIB-TX", `${via ?? "no node"} is ${via === undefined ? "running" : "stopped"}`, {
          hint: "Start a node first, or name a running one.",
        });
      }
      const payment = walletNotes.pay(from, to, value);
      try {
        for (const tx of payment.after) {
          const what = `transfer ${tx}, which made a note that ${from.label} spends, to be in the chain`;
          await wait(what, () => hasTx(tx, 0), NOTE_SLOTS * plan.consensus.slotMs + slownessMs(plan, run.nodeKind));
        }
        const answer = await node.client.submit(payment.signed, { signal });
        if (!answer.accepted) {
          throw new CodedError("NR-LIB-TX", `${node.planned.name} refused transfer ${payment.tx}: ${answer.reason}`);
        }
      } catch (thrown) {
        payment.takeBack();
        throw thrown;
      }
      return { tx: payment.tx, node: node.planned.name };
    }),

    waitForTransaction: named(async (tx, { within, depth = 0 }) => {
      const on = depth === 0 ? "" : ` with ${depth} blocks on top of it`;
      await wait(`transaction ${tx} to be in the chain${on}`, () => hasTx(tx, depth), durationMs(within));
    }),

    waitForHeight: named(async (height, { within, nodes }) => {
      if (!Number.isInteger(height)) {
        throw new CodedError("NR-LIB-OPTION", `the height is ${shown(height)}`, { hint: "It must be a whole number." });
      }
      for (const name of nodes ?? []) cluster.node(name);
      const check = () => {
        const heights = new Map(feed.views().map((view) => [view.node, view.height]));
        const names = nodes ?? cluster.running().map(({ planned }) => planned.name);
        const behind = names.filter((name) => (heights.get(name) ?? -1) < height);
        if (names.length > 0 && behind.length === 0) return true;
        return (
          behind.map((name) => `${name} at ${heights.get(name) ?? "no height"}`).join(", ") || "no node is running"
        );
      };
      await wait(`${nodes?.join(", ") ?? "every running node"} to be at height ${height}`, check, durationMs(within));
    }),

    waitFor: named(async (what, look, { within }) => await wait(what, look, durationMs(within))),
    steps: named(async (given) => {
      checkOpen();
      return await steps.run(given);
    }),
    close: async () => (await guard()).watched,
    [Symbol.asyncDispose]: async () => {
      const verdict = await guard();
      // Don't throw again if a step failed: the user's program already got that error, and a second one would hide it.
      if (!steps.hasFailed) verdict.check(plan, folder, warn);
    },
  };
}

/** Wraps a call so that its errors name the run folder, which a test's output shows nowhere else. */
function naming<Args extends unknown[], Result>(folder: string, call: (...args: Args) => Promise<Result>) {
  return (...args: Args) =>
    call(...args).catch((thrown: unknown) => {
      throw withFolder(thrown, folder);
    });
}

type ControlCall = (...args: never[]) => Promise<void>;

/** Wraps all calls so that they are refused once the network is closed. */
function whileOpen(
  control: NodeControl,
  checkOpen: () => void,
  named: (call: ControlCall) => ControlCall,
): NodeControl {
  const calls = Object.entries<ControlCall>({ ...control });
  const guarded = calls.map(([name, call]) => [
    name,
    named(async (...args: never[]) => {
      checkOpen();
      await call(...args);
    }),
  ]);
  return Object.fromEntries(guarded);
}
