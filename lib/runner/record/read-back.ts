/**
 * Ends a run with an error if its nodes have misread their configuration files, so that this isn't reported as a bug.
 */

import { CodedError, errorText } from "../../core/errors.ts";
import { pause } from "../../core/wait.ts";
import type { RunningNode } from "../../model/backend/cluster.ts";
import { programOf } from "../../model/programs.ts";
import type { Network, Run } from "../run.ts";

const RETRY_MS = 250;
/**
 * How many more times to query a node's settings once it has a block. If it still doesn't answer, the run's checks
 * report that.
 */
const LAST_ATTEMPTS = 3;
/**
 * How many times to query a node's settings after its program has changed (about a minute). Such a node already has
 * blocks before it can answer.
 */
const ATTEMPTS_AFTER_CHANGE = 240;

/** Verifies the nodes' settings while the network forms, because a misread time or stake can keep it from forming. */
export async function withReadBack(
  run: Run,
  network: Network,
  signal: AbortSignal,
  form: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  if (!network.access.readBack) return await form(signal);
  const over = new AbortController();
  const inner = AbortSignal.any([signal, over.signal]);
  const isAtGenesis = !run.plan.snapshot;
  try {
    await Promise.all([
      form(inner),
      ...network.cluster.running().map((node) => readBack(run, network, node, isAtGenesis, inner)),
    ]);
  } finally {
    over.abort();
  }
}

/**
 * Verifies a node's settings when steps first start it, or when it is the first to run a program later in the run. The
 * ledger isn't compared, because it may have changed by then. The run's checks cover all other starts.
 */
export function readBackOnceStarted(run: Run, network: Network): void {
  const { access, cluster } = network;
  const { programs = [], topology } = run.plan;
  if (!access.readBack || (!topology.startedBySteps && programs.length < 2)) return;
  const programAt = ({ planned, start }: RunningNode) => {
    const started = run.recorder.events.find(
      (event) => event.type === "node.started" && event.node === planned.name && event.start === start,
    );
    return started?.type === "node.started" ? started.program?.name : undefined;
  };
  const known = new Set(cluster.running().flatMap((node) => programAt(node) ?? []));
  const unstarted = new Set(topology.startedBySteps ? topology.nodes.map(({ name }) => name) : []);
  run.teardown.background("the reading back of settings", async (over) => {
    const asked: Promise<void>[] = [];
    const giveUp = (thrown: unknown) => void (over.aborted || run.broken.abort(thrown));
    while (!over.aborted && (unstarted.size > 0 || known.size < programs.length)) {
      for (const node of cluster.running()) {
        const program = programAt(node);
        const isFirstStart = unstarted.delete(node.planned.name);
        if (!isFirstStart && (program === undefined || known.has(program))) continue;
        if (program !== undefined) known.add(program);
        const attempts = isFirstStart ? LAST_ATTEMPTS : ATTEMPTS_AFTER_CHANGE;
        asked.push(readBack(run, network, node, false, over, attempts).catch(giveUp));
      }
      await pause(run.clock, RETRY_MS, over);
    }
    await Promise.all(asked);
  });
}

/**
 * Verifies that one node has read its settings correctly.
 * @throws CodedError NR-RUN-READ-BACK
 */
async function readBack(
  run: Run,
  network: Network,
  node: RunningNode,
  isAtGenesis: boolean,
  signal: AbortSignal,
  attempts = LAST_ATTEMPTS,
): Promise<void> {
  const { access, cluster, feed } = network;
  const { name } = node.planned;
  if (isAltered(run, network, node)) return;
  for (let left = attempts; cluster.running().some((one) => one.planned.name === name && one.start === node.start); ) {
    if (feed.views().some((view) => view.node === name && view.height > 0)) left--;
    const found = await access.readBack?.(node, isAtGenesis, { signal }).catch((thrown: unknown) => {
      if (signal.aborted || !(thrown instanceof CodedError)) throw thrown;
      return thrown;
    });
    if (!found) return;
    if (!(found instanceof CodedError)) {
      throw new CodedError(
        "NR-RUN-READ-BACK",
        `${name} reports ${found.what} as ${found.reported}, but the run expects ${found.written}`,
        {
          hint: "This build probably expects its files in another format, which is not a bug of the node. nomos-run doctor --node-bin FILE lists all differences.",
        },
      );
    }
    if (left === 0) {
      return run.recorder.emit("warning", {
        text: `the run couldn't check how ${name} has read its files: ${errorText(found)}`,
      });
    }
    await run.clock.sleep(RETRY_MS, signal);
  }
}

/** Returns true if the scenario gives a node other keys, another state or another clock on purpose. */
function isAltered({ nodeKind, plan }: Run, { cluster }: Network, { planned }: RunningNode): boolean {
  const settings = cluster.starts?.settingsOf(planned.name) ?? {};
  const patches = [planned.configPatch, programOf(plan, planned, settings)?.configPatch, settings.patch];
  const keys = patches.flatMap((patch) => Object.keys(patch ?? {}));
  return Boolean(settings.args?.length) || keys.some((key) => nodeKind.chain?.protocol?.alteringKeys.includes(key));
}
