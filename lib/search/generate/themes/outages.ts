/** The themes of a node's life cycle: it joins, goes offline, returns, and fails at a bad moment. */

import { DISK_FAULTS } from "../../../model/backend/capability.ts";
import { epochSlots, providersOf } from "../../../model/node/chain-definition.ts";
import { isWorkloadThat } from "../../../model/traits.ts";
import { momentsFor } from "../../../workloads/faults/checks/moments.ts";
import { FAULT_KINDS, faultsThat } from "../../../workloads/faults/kinds.ts";
import { faultsOf, withFaults } from "../document.ts";
import { RECONNECT_MS } from "../episodes.ts";
import { ANY, FaultSequence, FEW, possible } from "./fault-sequence.ts";
import { lacksSetting, withChain, withSettings } from "./settings.ts";
import type { Theme } from "./theme.ts";

/**
 * The run suspects that a node with a third of the stake has stopped making blocks if it makes none of this many. The
 * run then keeps watching that node.
 */
const LEADING_BLOCKS = 35;

/** The range for how long a node stays cut off. It is wide, because nodes' timeouts range from seconds to minutes. */
const ALONE_MS = [5_000, 130_000] as const;

const DOWN = { stop: 3, kill: 3, "power-cut": 1 } as const;
const BAD_LINKS = { delay: 1, loss: 1, bandwidth: 1 } as const;

export const initialDownload: Theme = {
  name: "initial-download",
  about:
    "nodes download the chain before they go online, starting from no blocks, an outdated chain or their own branch",
  needs: ["node.stop", "link.partition", "disk.wipe", "node.join"],
  lacks: (subject) => lacksSetting(subject, "initialDownload"),
  add(document, draw) {
    const { random, resolved } = draw;
    const sequence = new FaultSequence(withSettings(document, draw, ["initialDownload", "downloadGivesUp"]), draw, FEW);
    const { blockMs } = sequence;
    sequence.wait(blockMs * random.int(4, resolved.plan.consensus.k + 5));
    for (let left = random.int(1, 2); left > 0; left--) {
      const inside = { partition: 8, nothing: 2, ...BAD_LINKS };
      sequence.outage({ by: { ...DOWN, wipe: 3 }, inside, forMs: sequence.absenceMs(12 * blockMs) }).recover();
    }
    return sequence.end(5 * blockMs);
  },
};

export const bootstrap: Theme = {
  name: "bootstrap",
  about: "new or long absent nodes have a real bootstrap period, and must make blocks afterwards",
  needs: ["node.stop", "disk.wipe", "node.join"],
  lacks: (subject) => lacksSetting(subject, "bootstrapPeriodMs"),
  add(document, draw) {
    const set = withSettings(document, draw, ["bootstrapPeriodMs", "offlineGraceMs"]);
    const sequence = new FaultSequence(set, draw, FEW);
    const forMs = (set.chain?.settings?.offlineGraceMs ?? 0) + 5 * sequence.blockMs;
    sequence.wait(sequence.blockMs * draw.random.int(4, 2 * draw.resolved.plan.consensus.k));
    if (draw.random.int(0, 2) === 0) sequence.outage({ by: DOWN, inside: { nothing: 3, partition: 1 }, forMs });
    else sequence.hit(sequence.arrival, sequence.blockMs);
    return sequence.end(LEADING_BLOCKS * sequence.blockMs);
  },
};

export const longAbsence: Theme = {
  name: "long-absence",
  about: "nodes with final blocks are away for anything from a slot to several epochs, and must then make blocks again",
  needs: ["node.stop", "node.kill"],
  add(document, draw) {
    const sequence = new FaultSequence(document, draw, ANY);
    const { finalityMs } = sequence;
    const inside = { nothing: 8, partition: 2, "clock-offset": 1, ...BAD_LINKS };
    sequence.wait(finalityMs).outage({ by: DOWN, inside, forMs: sequence.absenceMs(2.5 * finalityMs) });
    return sequence.end(LEADING_BLOCKS * sequence.blockMs);
  },
};

export const blackout: Theme = {
  name: "blackout",
  about: "all nodes go down at once, for seconds or whole epochs, and must go on from their own disks",
  needs: ["node.stop", "node.kill"],
  // Under the settings of the excluded themes, nodes that all restart at once would wait for each other for ever.
  excludes: ["initial-download", "bootstrap", "lone-start"],
  add(document, draw) {
    const { random, resolved } = draw;
    const { plan } = resolved;
    // Stay down for whole epochs only if the stake estimate can be frozen: empty epochs would make the lottery easier.
    const skipsEpochs = plan.chain?.epoch && !plan.chain.blend && !lacksSetting(draw, "learningRate");
    const settings = { ...document.chain?.settings, learningRate: 0 };
    const set = skipsEpochs ? { ...document, chain: { ...document.chain, settings } } : document;
    const sequence = new FaultSequence(set, draw, { all: 1 });
    const epochMs = epochSlots(plan) * plan.consensus.slotMs;
    // Avoid power cuts if the trial has blobs. Shares are never sent again, so a blob is lost if all nodes lose it.
    const hasBlobs = document.workloads.some(isWorkloadThat("sendsBlobs"));
    const kind = random.pick(possible(draw, hasBlobs ? ["stop", "kill"] : ["stop", "kill", "power-cut"]));
    const forMs = skipsEpochs ? epochMs * random.pick([0.5, 1.5, 2.5]) : sequence.blockMs * random.int(1, 15);
    sequence.wait(sequence.finalityMs).hit(kind, forMs);
    return sequence.end(LEADING_BLOCKS * sequence.blockMs);
  },
};

export const loneStart: Theme = {
  name: "lone-start",
  about:
    "a node starts while it is cut off, gives up its download, then waits for seconds or minutes, and must make blocks afterwards",
  needs: ["node.stop", "link.partition"],
  lacks: (subject) => lacksSetting(subject, "initialDownload"),
  add(document, draw) {
    const { random } = draw;
    const set = withSettings(document, draw, ["initialDownload"]);
    // A node that gives up its download is restarted and then waits, so one trial tests both behaviours.
    const givesUp = !lacksSetting(draw, "downloadGivesUp") && { downloadGivesUp: true };
    // Cut off only one node, because two nodes on the same side of the partition could download from each other.
    const sequence = new FaultSequence(withChain(set, { settings: { ...set.chain?.settings, ...givesUp } }), draw, {
      spare: 1,
    });
    const { blockMs } = sequence;
    const outlastedMs = Math.max(random.int(...ALONE_MS), random.int(...ALONE_MS));
    return sequence
      .wait(blockMs * random.int(4, 10))
      .outage({ by: DOWN, inside: { partition: 1 }, forMs: sequence.absenceMs(3 * blockMs), outlastedMs })
      .end(LEADING_BLOCKS * blockMs);
  },
};

export const troubledDownload: Theme = {
  name: "troubled-download",
  about: "a node that fetches the whole chain is stopped, dies, freezes, or has a bad link meanwhile",
  needs: ["node.stop", "node.kill", "disk.wipe", "node.join"],
  add(document, draw) {
    const isInitial = !lacksSetting(draw, "initialDownload") && draw.random.int(0, 1) === 0;
    const set = isInitial ? withSettings(document, draw, ["initialDownload"]) : document;
    // Target a leaf node, because the run skips a fault that would split an already split network.
    const sequence = new FaultSequence(set, draw, { leaf: 1 });
    const { blockMs } = sequence;
    const kind = draw.random.pick(possible(draw, ["kill", "stop", "pause", "bandwidth", "delay", "loss"]));
    sequence.wait(blockMs * draw.random.int(15, 40));
    // Start a link fault before the wipe, so that it hits even the shortest download. A stopped node has no links.
    if (FAULT_KINDS[kind].links) {
      sequence.hit(kind, (draw.isSimulated ? 0 : RECONNECT_MS) + 6 * blockMs);
      sequence.wait(1_000).hit("wipe", blockMs);
    } else
      sequence
        .hit(sequence.arrival, blockMs)
        .wait(1_000)
        .hit(kind, 2 * blockMs, { when: "downloading" });
    return sequence.end((draw.isSimulated ? 0 : RECONNECT_MS) + 5 * blockMs);
  },
};

export const badMoments: Theme = {
  name: "bad-moments",
  about:
    "a node fails just after it proposed a block, at a change of epoch, while it stops, or between writing to disk and telling its peers",
  needs: ["node.kill"],
  lacks: ({ nodeKind }) => (nodeKind.chain ? null : "these nodes have no chain"),
  add(document, draw) {
    const { isSimulated, nodeKind, random, resolved } = draw;
    const { plan } = resolved;
    const epochMs = epochSlots(plan) * plan.consensus.slotMs;
    const sequence = new FaultSequence(document, draw, { any: 1 }).wait(5_000);
    const gapMs = (isSimulated ? 0 : RECONNECT_MS) + 20 * sequence.blockMs;
    for (let left = random.int(2, 3); left > 0; left--) {
      const kind = random.pick(possible(draw, ["kill", "kill", "kill", "restart", "pause", "power-cut"]));
      const moments = momentsFor(kind, { isService: false, joins: false }, plan, nodeKind);
      const when = random.pick(
        moments.filter((one) => one !== "downloading" && (one !== "epoch-change" || epochMs <= gapMs)),
      );
      sequence.hit(kind, 2 * sequence.blockMs, { when }).wait(gapMs);
    }
    return sequence.end(gapMs);
  },
  *cut(document) {
    const faults = faultsOf(document);
    for (const [i, { when, ...plain }] of faults.entries()) {
      if (when) yield [`${i} on time`, withFaults(document, faults.with(i, plain))];
    }
  },
};

export const providers: Theme = {
  name: "providers",
  about: "providers of Blend come, go and fail",
  needsFeeNotes: true,
  buildsOn: ["blend"],
  faults: ["declare", "withdraw", "stop", "kill", "partition"],
  add(document, draw) {
    const { plan } = draw.resolved;
    const epochMs = epochSlots(plan) * plan.consensus.slotMs;
    const declared = providersOf(plan);
    const others = plan.topology.nodes.map(({ name }) => name).filter((name) => !declared.includes(name));
    const comes = others.length > 0;
    const node = draw.random.pick(comes ? others : declared.slice(1));
    const sequence = new FaultSequence(document, draw, [node]).wait(draw.random.float() * epochMs + 1_000);
    if (comes) sequence.hit("declare", 0).wait(draw.random.int(1, 3) * epochMs);
    if (!comes || draw.random.int(0, 1) === 0) {
      sequence.hit("withdraw", 0, { targets: [draw.random.pick([...declared.slice(1), node])] });
    }
    return sequence.end(3 * epochMs);
  },
};

export const badDisks: Theme = {
  name: "bad-disks",
  about: "disks fill up, or lose their newest writes in a power cut",
  faults: faultsThat(({ needs }) => needs.some((need) => DISK_FAULTS.includes(need))),
};
