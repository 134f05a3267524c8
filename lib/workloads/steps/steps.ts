import { type Duration, formatDuration } from "../../core/duration.ts";
import { must } from "../../core/errors.ts";
import { orAbort } from "../../core/wait.ts";
import type { RunContext } from "../../model/run-context.ts";
import { readDuration } from "../../plan/read.ts";
import { type ByHand, byHand } from "./by-hand.ts";
import { checkKeys } from "./check.ts";
import { createExpect, type Expect } from "./expect.ts";
import { argument, strictMethods, wrongUse } from "./failure.ts";
import { type StepFaults, stepFaults } from "./faults.ts";
import { Journal } from "./journal.ts";
import { stepNode } from "./nodes/node.ts";
import type { StepNode } from "./nodes/step-node.ts";
import { stepPeer, type TestPeer } from "./peer.ts";
import { type StepService, stepService } from "./service.ts";
import { type Snapshots, stepSnapshots } from "./snapshots.ts";
import type { OwnWork, StepHost, StepTools } from "./tools.ts";
import { type Until, until } from "./until.ts";
import { valueText } from "./values.ts";
import { namedWallets } from "./wallets/wallet.ts";

/**
 * After the steps function has returned, the run waits at most this long for the user's pending sleeps. The wait is
 * limited, because a sleep may only be the timeout of a `Promise.race` that is already decided.
 */
const SLEEPERS_MS = 5_000;

type Four = readonly [StepNode, StepNode, StepNode, StepNode];

/** The options of `step`. */
export interface GroupOptions {
  /** The source location to report for the group and its steps, instead of the lines that call them. */
  readonly source?: { readonly file: string; readonly line: number; readonly column: number };
  /** With true, a group without steps gets no warning. */
  readonly mayBeEmpty?: boolean;
}

/** The object that your `.steps` function receives. */
export interface Steps<Wallets extends object = object> {
  /** All nodes, validators first. The type lets you destructure up to 16 nodes without checking for `undefined`. */
  readonly nodes: readonly [...Four, ...Four, ...Four, ...Four, ...StepNode[]];
  /** The wallets that the scenario declares with `.wallet`, by their names. */
  readonly wallets: Wallets;
  /**
   * Returns a service that `.service` declared.
   * @example const indexer = service("indexer");
   */
  readonly service: (name: string) => StepService;
  /**
   * Waits for nodes, transactions and wallets, or checks a value.
   * @example await expect(nodes).toReachHeight(5);
   */
  readonly expect: Expect;
  /**
   * Has a method for each fault of `chaosWith`, which injects that fault right away.
   * @example await faults.partition({ targets: node, for: "8s" });
   */
  readonly faults: StepFaults;
  /**
   * Returns a peer that offers invalid blocks to a node. The scenario needs `allowTestPeer()`.
   * @example const peer = await testPeer({ to: node });
   */
  readonly testPeer: TestPeer;
  /** Saves the nodes' states, for `node.restore` or a later run. */
  readonly snapshots: Snapshots;
  /**
   * Groups several steps under one title in the terminal and the report.
   * @example await step("the node restarts", () => node.restart());
   */
  readonly step: <T>(title: string, steps: () => Promise<T>, options?: GroupOptions) => Promise<T>;
  /**
   * Waits for a custom condition, for which you write the title and the failure message.
   * @example await until({ subject: "the node", verb: "run", look: () => ({ holds: node.isRunning, seen: "stopped" }) });
   */
  readonly until: Until;
  /**
   * Waits for a fixed time, which is virtual in a simulation. Waiting for a condition is usually more reliable.
   * @example await sleep("10s");
   */
  readonly sleep: (time: Duration) => Promise<void>;
  /**
   * Shows a value as a step in the terminal and the report, without judging it.
   * @example record("height", node.chain().height);
   */
  readonly record: (label: string, value: unknown) => void;
  /**
   * Keeps the network up while a person appends commands to a file. The line `end` ends the step.
   * @example await byHand("commands.txt");
   */
  readonly byHand: ByHand;
  /** The context that custom workloads get: the plan, the clock, random numbers and commands. */
  readonly ctx: RunContext;
}

/** The steps of a scenario. */
export type StepsFunction<Wallets extends object = object, Result = unknown> = (
  steps: Steps<Wallets>,
) => Promise<Result>;

const TOOLS = new WeakMap<Steps, StepTools>();

/** Returns the tools behind a `Steps` object, for built-in code that runs as a steps function. */
export function toolsOf(steps: Steps): StepTools {
  return must(TOOLS.get(steps), "the tools of the steps");
}

/** Returns the tools for running steps, which record each step in this journal. */
export function stepTools(host: StepHost, journal: Journal, hasOwnWork = () => false): StepTools {
  return {
    ...host,
    // The context has a getter that opens a shell, so it must not be copied.
    ctx: Object.create(host.ctx, { signal: { value: journal.signal } }),
    step: (about, work) => journal.step(about, work),
    instant: (about, work) => journal.instant(about, work),
    promiseCheck: () => journal.promiseCheck(),
    report: (seen, deadline) => journal.report(seen, deadline),
    branches: journal.branches,
    hasOwnWork,
  };
}

/** Runs steps on one network. After a failed step, it runs no more. */
export class StepRunner {
  readonly #host: StepHost;
  readonly #journal: Journal;
  readonly #steps: Steps;
  #ownWork: OwnWork | undefined;
  #scope: Record<string, unknown> | undefined;

  constructor(host: StepHost) {
    const journal = new Journal(host);
    const tools = stepTools(host, journal, () => this.#ownWork?.isUnderWay() ?? false);
    const { ctx } = tools;
    const nodes = ctx.plan.topology.nodes.map(({ name }) => stepNode(tools, name));
    this.#host = host;
    this.#journal = journal;
    this.#steps = {
      nodes: nodes as unknown as Steps["nodes"],
      wallets: namedWallets(tools),
      service: (name) => stepService(tools, name),
      expect: createExpect(tools),
      faults: stepFaults(tools),
      testPeer: stepPeer(tools),
      snapshots: stepSnapshots(tools),
      step(title, steps, options = {}) {
        checkKeys("step", options, ["source", "mayBeEmpty"]);
        const { source, mayBeEmpty } = options;
        const about = { title: String(title), nodes: [], isGroup: true, isTitle: !mayBeEmpty };
        return journal.step({ ...about, sourceOfAll: source }, steps);
      },
      until: until(tools),
      sleep(time) {
        const ms = argument(readDuration("sleep", time));
        return tools.step({ title: `sleep for ${formatDuration(ms)}`, nodes: [] }, () =>
          ctx.clock.sleep(ms, ctx.signal),
        );
      },
      record(label, value) {
        if (value instanceof Promise) {
          value.catch(() => undefined); // Avoid an unhandled rejection when the error below ends the steps.
          throw wrongUse("record was given a promise", "Await it first.");
        }
        tools.instant({ title: `record ${label}: ${valueText(value)}`, nodes: [] }, () => undefined);
      },
      byHand: byHand(tools, () => ({ ...this.#steps.wallets, ...this.#steps })),
      ctx: journal.branches.lend(Object.create(ctx, { cluster: { value: host.lentCluster } })),
    };
    TOOLS.set(strictMethods(this.#steps), tools);
  }

  /** @throws CodedError NR-STEP-FAILED if a step fails; any other if the steps can't be run */
  async run<Result>(steps: StepsFunction<object, Result>): Promise<Result> {
    const journal = this.#journal;
    journal.signal.throwIfAborted();
    const { branches } = journal;
    const ownWork = this.#host.watchOwnWork?.(() => branches.isInOwnCode());
    this.#ownWork = ownWork;
    try {
      const running = branches.run(null, async () => await steps(this.#steps));
      const result = await orAbort(running, journal.signal);
      if (branches.endless.size > 0) await this.#awaitSleepers();
      journal.signal.throwIfAborted();
      journal.checkAllEnded();
      return result;
    } catch (thrown) {
      if (this.#host.ctx.signal.aborted) this.#breakOff();
      throw journal.thrown(thrown);
    } finally {
      ownWork?.stop();
    }
  }

  /**
   * Runs a line that a person typed while the run is paused. Variables that one line declares are visible to later
   * lines.
   */
  command<Result>(run: (scope: Record<string, unknown>) => Promise<Result>): Promise<Result> {
    this.#scope ??= { ...this.#steps.wallets, ...this.#steps };
    const scope = this.#scope;
    return this.#journal.step({ title: "run a command", nodes: [], isGroup: true }, () => run(scope));
  }

  /** Waits for pending sleeps. An unawaited callback, as in `forEach(async ...)`, may make a check after its sleep. */
  async #awaitSleepers(): Promise<void> {
    const { clock, driveEnds, events } = this.#host.ctx;
    const { branches, signal } = this.#journal;
    const { lookMs } = this.#host;
    const until = Math.min(clock.now() + SLEEPERS_MS, driveEnds - 2 * lookMs);
    while (branches.endless.size > 0 && clock.now() < until) await clock.sleep(lookMs, signal);
    if (branches.endless.size === 0) return;
    events.emit("warning", {
      text: "the steps ended while their code still slept, so no check after that sleep counts",
    });
  }

  #breakOff(): void {
    const { clock, driveEnds, plan } = this.#host.ctx;
    // Steps that stop before their time limit were interrupted, so they don't count as failed. Allow 10 ms, because a
    // timer can fire a moment early.
    if (clock.now() < driveEnds - 10) return this.#journal.breakOff();
    this.#journal.breakOff(({ title, nodes }) => ({
      nodes: [...nodes],
      expected: `all steps to end within ${formatDuration(plan.durationMs)}, the limit that withRunDuration sets`,
      seen: `this one was still running: ${title}`,
    }));
  }
}
