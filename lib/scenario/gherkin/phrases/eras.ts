import { must } from "../../../core/errors.ts";
import type { SeenBlock } from "../../../model/feed.ts";
import { epochSlots } from "../../../model/node/chain-definition.ts";
import type { StepNode } from "../../../workloads/steps/nodes/step-node.ts";
import type { Cast } from "../cast.ts";
import { deploymentOf, forkDigests } from "../deployment.ts";
import { type Action, onLogos, type Phrase, planning } from "../phrase.ts";
import { checkCount, within, wrongSentence } from "../sentence.ts";
import type { Stage } from "../stage.ts";

/** The first slots of the last era (the target) and of the era before it (the source). */
interface Eras {
  readonly source: number;
  readonly target: number;
  /** The target's first epoch. */
  readonly epoch: number;
}

const CAPTURED = "final block before the boundary";

export const ERA_PHRASES: readonly Phrase[] = onLogos(
  planning(
    "the cluster uses era schedule from era {int} to era {int} starting at epoch {int}",
    (cast, from, to, epoch) => {
      cast.checkUnstarted();
      if (to !== from + 1 || epoch < to) {
        const hint = "Name two consecutive eras, and leave an epoch for each earlier era.";
        throw wrongSentence(`era ${to} can't follow era ${from} in epoch ${epoch}`, hint);
      }
      checkCount(to, "eras", 1_000);
      cast.needs.add("eras").add("local");
      cast.boundary = { from, to: epoch };
      const eras = Array.from({ length: to }, (_, index) => ({ epoch: index < from ? index + 1 : epoch }));
      cast.build((scenario) => scenario.chainWith({ eras }));
    },
  ),

  planning("the running nodes use the same effective deployment", (cast) =>
    ofEachNode(cast, async (stage, node) => {
      const { expect } = stage.steps;
      const { text, eras } = await deploymentOf(stage, node);
      const first = await deploymentOf(stage, must(stage.all()[0], "a node"));
      expect(text === first.text, "whether it has the first node's deployment").toBe(true);
      const { era_timings } = await node.get<{ era_timings: object }>("/time/info");
      expect(Object.keys(era_timings), "the first epochs of its eras").toEqual(Object.keys(eras));
    }),
  ),
  planning("the source and target eras have the same ruleset and distinct fork digests", (cast) =>
    ofEachNode(withDigests(cast), async (stage, node) => {
      const { expect } = stage.steps;
      const [source, last] = Object.values((await deploymentOf(stage, node)).eras).slice(-2);
      expect(last, "the rules of the target era").toEqual(source);
      const [earlier, later] = (await digestsOf(stage, node)).slice(-2);
      expect(later, "the digest of the target era").not.toBe(earlier);
    }),
  ),

  planning("I capture a non-genesis finalized block before the era boundary on node {node}", (cast, name) => {
    cast.marks.add(CAPTURED);
    return ofEras(cast, async (stage, { source, target }) => {
      const node = stage.node(name);
      const { blocks, lib } = node.chain();
      const block = must(
        blocks.find(({ id }) => id === lib),
        "the last final block",
      );
      stage.steps.expect(block.slot, "the slot of its last final block").toBeGreaterThanOrEqual(Math.max(1, source));
      stage.steps.expect(await node.slot(), "its present slot").toBeLessThan(target);
      stage.captured = block;
    });
  }),
  planning("all nodes enter the target era within {int} seconds", (cast, seconds) =>
    ofEras(cast, (stage, { epoch }) => stage.steps.expect(stage.all()).toReachEpoch(epoch, within(seconds))),
  ),
  planning("all nodes report the target-era fork digest within {int} seconds", (cast, seconds) =>
    ofEachNode(withDigests(cast), async (stage, node) => {
      const wanted = must((await digestsOf(stage, node)).at(-1), "the last digest");
      const reported = async () => (await node.get<{ fork_digest: string }>("/chain/fork")).fork_digest;
      await stage.steps.expect(reported, "its digest").toBe(wanted, within(seconds));
    }),
  ),
  planning("all nodes report the target-era limits", (cast) =>
    ofEachNode(cast, async (stage, node, { target }) => {
      const { expect } = stage.steps;
      const { cryptarchia } = must(Object.values((await deploymentOf(stage, node)).eras).at(-1), "the last era");
      const bytes = Number(cryptarchia.max_transactions_size);
      const limits = {
        max_transactions: Number(cryptarchia.max_transactions),
        max_transactions_size: bytes,
        max_op_data_size: Math.floor((7 * bytes) / 8),
      };
      const atBoundary = await node.get("/mantle/limits", { slot: target });
      expect(atBoundary, "its limits at the boundary").toMatchObject({ ...limits, slot: target });
      const now = await node.get<{ slot: number }>("/mantle/limits");
      expect(now, "its limits now").toMatchObject(limits);
      expect(now.slot, "the slot of those limits").toBeGreaterThanOrEqual(target);
    }),
  ),
  planning(
    "all nodes have at least {int} canonical target-era blocks and at least {int} canonical source-era blocks within {int} seconds",
    (cast, later, earlier, seconds) =>
      ofEras(cast, (stage, { source, target }) =>
        untilEach(stage, `have ${earlier} blocks before the boundary and ${later} after it`, seconds, (node) => {
          const slots = node
            .chain()
            .blocks.slice(1)
            .map(({ slot }) => slot);
          const after = slots.filter((slot) => slot >= target).length;
          return after >= later && slots.filter((slot) => slot >= source).length - after >= earlier;
        }),
      ),
  ),
  planning(
    "all nodes preserve the captured finalized block on their LIB ancestry after the era boundary within {int} seconds",
    keepCaptured,
  ),

  planning("I prepare node {string} to join with fresh state from node {node}", (cast, joiner, from) => {
    checkCaptured(cast);
    if (cast.nodes.includes(joiner) || cast.starts.from) {
      throw wrongSentence(`${joiner} would not start with a fresh state`, "Name a new node, and use no snapshot.");
    }
    cast.marks.add(`newcomer ${joiner}`);
    return async (stage) => {
      const { id, slot } = captured(stage);
      const block = await stage.node(from).get(`/cryptarchia/blocks/${id}`);
      stage.steps.expect(block, "the captured block").toMatchObject({ header: { id, slot } });
    };
  }),
  planning("node {node} started in the target era", (cast, name) => {
    cast.mark("newcomer", name);
    if (cast.starts.from) throw wrongSentence(`${name} has started from a snapshot`, "Use no snapshot.");
    return ofEras(cast, async (stage, { target }) =>
      stage.steps.expect(await stage.node(name).slot(), "its slot").toBeGreaterThanOrEqual(target),
    );
  }),
  planning(
    "node {node} acquires the captured source-era finalized block in canonical history and all nodes preserve it on their LIB ancestry within {int} seconds",
    (cast, name, seconds) => {
      cast.mark("newcomer", name);
      return keepCaptured(cast, seconds);
    },
  ),
);

function ofEras({ boundary }: Cast, act: (stage: Stage, eras: Eras) => Promise<unknown>): Action {
  if (!boundary) {
    throw wrongSentence(
      "the chain has only one era",
      'Add "the cluster uses era schedule from era 0 to era 1 starting at epoch 1".',
    );
  }
  return (stage) => {
    const slots = epochSlots(stage.steps.ctx.plan);
    return act(stage, { source: boundary.from * slots, target: boundary.to * slots, epoch: boundary.to });
  };
}

function ofEachNode(cast: Cast, check: (stage: Stage, node: StepNode, eras: Eras) => Promise<unknown>): Action {
  return ofEras(cast, (stage, eras) =>
    Promise.all(
      stage.all().map((node) => stage.steps.step(`check ${stage.nameOf(node)}`, () => check(stage, node, eras))),
    ),
  );
}

/** The run can compute fork digests only for the generation with private notes. */
function withDigests(cast: Cast): Cast {
  cast.needs.add("private-notes");
  return cast;
}

async function digestsOf(stage: Stage, node: StepNode): Promise<readonly string[]> {
  return forkDigests(await deploymentOf(stage, node), must(node.chain().blocks[0], "the genesis").id);
}

function untilEach(stage: Stage, verb: string, seconds: number, holds: (node: StepNode) => boolean): Promise<void> {
  const nodes = stage.all();
  const look = () => {
    const wrong = nodes.filter((node) => !holds(node));
    const seen = wrong.length === 0 ? "all do" : `not yet: ${wrong.map((node) => stage.nameOf(node)).join(", ")}`;
    return { holds: wrong.length === 0, seen, nodes: wrong.map(({ name }) => name) };
  };
  return stage.steps.until({ subject: "all nodes", verb, nodes, look }, within(seconds));
}

function checkCaptured({ marks }: Cast): void {
  if (!marks.has(CAPTURED)) throw wrongSentence("no block has been captured", "Capture one before the boundary.");
}

const captured = (stage: Stage): SeenBlock => must(stage.captured, "the captured block");

/** Waits until the captured block is final in every node's chain, and each node serves it. */
function keepCaptured(cast: Cast, seconds: number): Action {
  checkCaptured(cast);
  return async (stage) => {
    const { id, height } = captured(stage);
    await untilEach(stage, "keep the captured block final", seconds, (node) => {
      const { blocks, finalHeight } = node.chain();
      return finalHeight >= height && blocks.some((block) => block.id === id);
    });
    // The run knows each chain from the blocks of all nodes, so ask every node for its own copies.
    for (const node of stage.all()) {
      for (const block of node.chain().blocks.filter((one) => one.height >= height)) await node.operations(block);
    }
  };
}
