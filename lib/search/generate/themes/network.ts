/** Themes that make a small network behave like a large one. */
import { DEFAULT_STAKE } from "../../../plan/bounds.ts";
import { roster } from "../../../plan/topology/topology.ts";
import type { WrittenDocument } from "../../../plan/written.ts";
import { byIndex, faultsOf } from "../document.ts";
import { FaultSequence, FEW } from "./fault-sequence.ts";
import { lacksSetting, withSettings } from "./settings.ts";
import type { Theme, ThemeDraw } from "./theme.ts";

/** The smallest possible stake. Beside nodes with the default stake, such a node makes one in a few thousand blocks. */
const NO_STAKE = 1;

export const unevenStakes: Theme = {
  name: "uneven-stakes",
  about: "one node has most of the stake, or some have next to none",
  lacks: ({ bounds, nodeKind }) => (bounds.stakes && nodeKind.chain ? null : "the stakes are fixed"),
  // These themes set their own stakes.
  excludes: ["short-epochs", "blend"],
  add(document, { random }) {
    const [, ...others] = roster(document.topology);
    const choices = [NO_STAKE, DEFAULT_STAKE / 10, DEFAULT_STAKE, 4 * DEFAULT_STAKE];
    const stakes = random.shuffle([4 * DEFAULT_STAKE, ...others.map(() => random.pick(choices))]);
    return { ...document, topology: { ...document.topology, stakes: byIndex(stakes) } };
  },
};

export const crowd: Theme = {
  name: "crowd",
  about: "many new nodes join at once",
  needs: ["node.join"],
  lacks: ({ bounds: { nodes } }) => (nodes[0] < nodes[1] ? null : "the number of nodes is fixed"),
  // Executors are numbered after the validators, so extra validators would shift their indexes.
  excludes: ["blobs"],
  add(document, draw) {
    const { isSimulated, random } = draw;
    const sequence = withCrowd(document, draw, isSimulated ? random.int(3, 6) : random.int(2, 4));
    return sequence
      .wait(sequence.finalityMs * (0.2 + random.float()))
      .hit("join", 0)
      .end(5 * sequence.blockMs);
  },
};

/** Adds validators with little stake, and starts a sequence of faults on them. */
export function withCrowd(document: WrittenDocument, draw: ThemeDraw, count: number): FaultSequence {
  const { topology } = document;
  const grown = { ...topology, validators: topology.validators + count };
  const added = roster(grown).slice(topology.validators, grown.validators);
  const small = added.map(({ index }) => [index, draw.random.pick([NO_STAKE, DEFAULT_STAKE / 4])]);
  const stakes = { ...topology.stakes, ...Object.fromEntries(small) };
  const names = added.map(({ name }) => name);
  return new FaultSequence({ ...document, topology: { ...grown, stakes } }, draw, names);
}

const LIMITS = ["downloadBatch", "downloadsServed", "orphanLimit"] as const;

export const lowLimits: Theme = {
  name: "low-limits",
  about: "the nodes' limits on downloads are so low that a short chain reaches them",
  needs: ["node.stop", "disk.wipe"],
  lacks: (subject) => (LIMITS.some((name) => !lacksSetting(subject, name)) ? null : "these nodes list no such limits"),
  add(document, draw) {
    const { random } = draw;
    const taken = LIMITS.filter((name) => !lacksSetting(draw, name));
    const set = withSettings(document, draw, random.shuffle(taken).slice(0, random.int(1, taken.length)));
    // Add a fault that makes a node download the chain, unless another theme's faults already cause a download.
    if (faultsOf(set).length > 0) return set;
    const sequence = new FaultSequence(set, draw, FEW);
    return sequence
      .wait(sequence.finalityMs / 2)
      .outage({
        by: { wipe: 2, stop: 1, kill: 1 },
        inside: { nothing: 1, partition: 1 },
        forMs: sequence.finalityMs / 3,
      })
      .end(5 * sequence.blockMs);
  },
};
