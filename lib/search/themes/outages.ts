/** The themes of a node's life with its operator: it joins, is away, returns, and fails at a bad moment. */
import { FAULT_KINDS } from "../../faults/kinds.ts";
import { momentsFor } from "../../faults/moments.ts";
import { epochSlots, providersOf } from "../../model/chain-definition.ts";
import { isWorkloadThat } from "../../model/traits.ts";
import { faultsOf, withFaults } from "../document.ts";
import { RECONNECT_MS } from "../episodes.ts";
import { lacksSetting, withSettings } from "./settings.ts";
import { possible, Story } from "./story.ts";
import type { Theme } from "./theme.ts";

/** A node with a third of the stake that makes none of this many blocks is suspect, and the run then watches it. */
const LEADING_BLOCKS = 35;

/** Programs often give up waiting after a minute. */
const ALONE_MS = 65_000;

export const initialDownload: Theme = {
  name: "initial-download",
  about: "a node downloads the chain before it goes online: with no blocks, with old ones, or with a branch of its own",
  needs: ["node.stop", "link.partition", "disk.wipe", "node.join"],
  lacks: (subject) => lacksSetting(subject, "initialDownload"),
  add(document, draw) {
    const { random, resolved } = draw;
    const story = new Story(withSettings(document, draw, ["initialDownload"]), draw);
    const { blockMs } = story;
    const { k } = resolved.plan.consensus;
    const cutMs = blockMs * random.int(Math.ceil(k / 3), Math.ceil(k / 2));
    story.wait(blockMs * random.int(4, k + 5));
    story.hit("partition", cutMs + blockMs).wait(cutMs);
    story.hit(random.pick(["stop", "kill"]), blockMs * random.int(4, 10));
    // Half of the nodes then lose their state too.
    if (random.int(0, 1) === 0)
      story
        .recover()
        .wait(5 * blockMs)
        .hit("wipe", blockMs);
    return story.end(5 * blockMs);
  },
};

export const bootstrap: Theme = {
  name: "bootstrap",
  about: "a new or long absent node has a real bootstrap period, and must lead after it",
  needs: ["node.stop", "disk.wipe", "node.join"],
  lacks: (subject) => lacksSetting(subject, "bootstrapPeriodMs"),
  add(document, draw) {
    const set = withSettings(document, draw, ["bootstrapPeriodMs", "offlineGraceMs"]);
    const story = new Story(set, draw);
    const awayMs = (set.chain?.settings?.offlineGraceMs ?? 0) + 5 * story.blockMs;
    story.wait(story.blockMs * draw.random.int(4, 2 * draw.resolved.plan.consensus.k));
    if (draw.random.int(0, 2) === 0) story.hit("stop", awayMs);
    else story.hit(story.arrival, story.blockMs);
    return story.end(LEADING_BLOCKS * story.blockMs);
  },
};

export const longAbsence: Theme = {
  name: "long-absence",
  about: "a node with final blocks is away for a moment or for longer than finality, and must lead again",
  needs: ["node.stop", "node.kill"],
  add(document, draw) {
    const { random } = draw;
    const story = new Story(document, draw);
    const { finalityMs } = story;
    story.wait(finalityMs).hit(random.pick(["stop", "kill"]), finalityMs * random.pick([0.3, 1, 2]));
    return story.end(LEADING_BLOCKS * story.blockMs);
  },
};

export const blackout: Theme = {
  name: "blackout",
  about: "all nodes go down at once, so that each has only its own disk, and the chain must go on afterwards",
  needs: ["node.stop", "node.kill"],
  // With their settings, each node would wait for the others.
  excludes: ["initial-download", "bootstrap", "lone-start"],
  add(document, draw) {
    const { random, resolved } = draw;
    const story = new Story(document, draw);
    const targets = resolved.plan.topology.nodes.map(({ name }) => name);
    // Nobody sends shares again, so a blob is lost if all disks lose it.
    const hasBlobs = document.workloads.some(isWorkloadThat("sendsBlobs"));
    const kind = random.pick(possible(draw, hasBlobs ? ["stop", "kill"] : ["stop", "kill", "power-cut"]));
    story.wait(story.finalityMs).hit(kind, story.blockMs * random.pick([1, 6, 15]), { targets });
    return story.end(LEADING_BLOCKS * story.blockMs);
  },
};

export const loneStart: Theme = {
  name: "lone-start",
  about: "a node starts while it is cut off, waits for more than a minute to download the chain, and must then lead",
  needs: ["node.stop", "link.partition"],
  lacks: (subject) => lacksSetting(subject, "initialDownload"),
  add(document, draw) {
    const story = new Story(withSettings(document, draw, ["initialDownload"]), draw);
    const { blockMs } = story;
    story.wait(blockMs * draw.random.int(4, 10)).hit("partition", ALONE_MS + 6 * blockMs, { oneWay: false });
    return story
      .wait(5 * blockMs)
      .hit("stop", blockMs)
      .end(LEADING_BLOCKS * blockMs);
  },
};

export const troubledDownload: Theme = {
  name: "troubled-download",
  about: "a node that fetches the whole chain is stopped, dies, freezes, or has a bad link meanwhile",
  needs: ["node.stop", "node.kill", "disk.wipe", "node.join"],
  add(document, draw) {
    const isInitial = !lacksSetting(draw, "initialDownload") && draw.random.int(0, 1) === 0;
    const story = new Story(isInitial ? withSettings(document, draw, ["initialDownload"]) : document, draw);
    const { blockMs } = story;
    const kind = draw.random.pick(possible(draw, ["kill", "stop", "pause", "bandwidth", "delay", "loss"]));
    story.wait(blockMs * draw.random.int(15, 40));
    // A link that is bad from before the wipe can't miss even the shortest download. A node that is down has no links.
    if (FAULT_KINDS[kind].links) {
      story.hit(kind, (draw.isSimulated ? 0 : RECONNECT_MS) + 6 * blockMs);
      story.wait(1_000).hit("wipe", blockMs);
    } else
      story
        .hit(story.arrival, blockMs)
        .wait(1_000)
        .hit(kind, 2 * blockMs, { when: "downloading" });
    return story.end((draw.isSimulated ? 0 : RECONNECT_MS) + 5 * blockMs);
  },
};

export const badMoments: Theme = {
  name: "bad-moments",
  about:
    "a node fails just after it proposed, at a change of epoch, while it stops, or between a write and its messages",
  needs: ["node.kill"],
  lacks: ({ nodeKind }) => (nodeKind.chain ? null : "these nodes have no chain"),
  add(document, draw) {
    const { isSimulated, nodeKind, random, resolved } = draw;
    const { plan } = resolved;
    const epochMs = epochSlots(plan) * plan.consensus.slotMs;
    const story = new Story(document, draw).wait(5_000);
    const gapMs = (isSimulated ? 0 : RECONNECT_MS) + 20 * story.blockMs;
    for (let left = random.int(2, 3); left > 0; left--) {
      const kind = random.pick(possible(draw, ["kill", "kill", "kill", "restart", "pause", "power-cut"]));
      const moments = momentsFor(kind, { isService: false, joins: false }, plan, nodeKind);
      const when = random.pick(
        moments.filter((one) => one !== "downloading" && (one !== "epoch-change" || epochMs <= gapMs)),
      );
      story.hit(kind, 2 * story.blockMs, { when }).wait(gapMs);
    }
    return story.end(gapMs);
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
  buildsOn: ["blend"],
  faults: ["declare", "withdraw", "stop", "kill", "partition"],
  add(document, draw) {
    const { plan } = draw.resolved;
    const epochMs = epochSlots(plan) * plan.consensus.slotMs;
    const story = new Story(document, draw).wait(draw.random.float() * epochMs + 1_000);
    const declared = providersOf(plan);
    const comes = !declared.includes(story.node);
    if (comes) story.hit("declare", 0).wait(draw.random.int(1, 3) * epochMs);
    if (!comes || draw.random.int(0, 1) === 0) {
      story.hit("withdraw", 0, { targets: [draw.random.pick([...declared.slice(1), story.node])] });
    }
    return story.end(3 * epochMs);
  },
};

export const badDisks: Theme = {
  name: "bad-disks",
  about: "disks fill up, or lose their newest writes in a power cut",
  faults: ["disk-full", "power-cut"],
};
