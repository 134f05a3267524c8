/** The themes of a node's life with its operator: it joins, is away, returns, and fails at a bad moment. */
import { must } from "../../core/errors.ts";
import { FAULT_KINDS, type FaultName } from "../../faults/kinds.ts";
import { type Moment, momentsFor } from "../../faults/moments.ts";
import { bootstrapMs, epochSlots, providersOf } from "../../model/chain-definition.ts";
import type { WrittenDocument } from "../../plan/written.ts";
import { type FixedFault, faultsOf, fixedFault, withFaults } from "../document.ts";
import { driveFor } from "../episodes.ts";
import { lacksSetting, withSettings } from "./settings.ts";
import { type Theme, type ThemeDraw, withDrive } from "./theme.ts";

/** A node with a third of the stake that makes none of this many blocks is suspect, and the run then watches it. */
const LEADING_BLOCKS = 35;
/** Blocks come by chance, so the time of k blocks often has fewer. */
const SPARE_BLOCKS = 8;
/** A real node that comes back is alone for this long, in ms. */
const RECONNECT_MS = 20_000;

/** Lays fixed faults on one node after those that the trial has, and makes the drive long enough for them. */
class Story {
  /** The last node. No other node depends on its links in any layout. */
  readonly node: string;
  readonly blockMs: number;
  readonly #draw: ThemeDraw;
  readonly #document: WrittenDocument;
  readonly #faults: FixedFault[];
  #now: number;

  constructor(document: WrittenDocument, draw: ThemeDraw) {
    const { plan, forecast } = draw.resolved;
    this.#draw = draw;
    this.#document = document;
    this.#faults = [...faultsOf(document)];
    this.node = must(plan.topology.nodes.at(-1), "the last node").name;
    this.blockMs = Math.max(plan.consensus.slotMs, forecast.blockIntervalMs);
    this.#now = this.#faults.length === 0 ? 0 : this.#recovered();
  }

  /** Returns the way in which the node starts with an empty disk. Only one that no fault has hit yet can join. */
  get arrival(): "join" | "wipe" {
    return this.#faults.length === 0 && this.#draw.random.int(0, 1) === 0 ? "join" : "wipe";
  }

  wait(ms: number): this {
    this.#now += ms;
    return this;
  }

  /** Starts a fault now. @param forMs its length, of which a kind may draw a part */
  hit(kind: FaultName, forMs: number, options: { readonly when?: Moment; readonly targets?: string[] } = {}): this {
    const { random, resolved } = this.#draw;
    const room = { random, plan: resolved.plan, targets: [this.node], forMs: 1_000 * Math.ceil(forMs / 1_000) };
    const drawn = FAULT_KINDS[kind].draw(room) ?? { targets: room.targets };
    this.#faults.push(fixedFault({ kind, ...drawn, ...options }, 1_000 * Math.ceil(this.#now / 1_000)));
    return this;
  }

  /** Returns the trial, with this much of the drive left after the node has recovered. */
  end(afterMs = 0): WrittenDocument {
    return withDrive(withFaults(this.#document, this.#faults), this.#recovered() + afterMs);
  }

  #recovered(): number {
    const { isSimulated, resolved } = this.#draw;
    return driveFor(this.#faults, resolved.plan) + bootstrapMs(this.#document) + (isSimulated ? 0 : RECONNECT_MS);
  }
}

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
    story.wait(blockMs * random.int(4, 2 * k));
    if (random.int(0, 2) === 0) story.hit(story.arrival, blockMs);
    else {
      const cutMs = blockMs * random.int(Math.ceil(k / 4), Math.ceil(k / 2));
      story.hit("partition", cutMs + blockMs).wait(cutMs);
      story.hit(random.pick(["stop", "kill"]), blockMs * random.int(4, 10));
    }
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
    const { random, resolved } = draw;
    const { k } = resolved.plan.consensus;
    const story = new Story(document, draw);
    // Only a simulation can afford to wait for a large k.
    const finalityMs = story.blockMs * (draw.isSimulated ? k + 3 : Math.min(k + SPARE_BLOCKS, 30));
    story.wait(finalityMs).hit(random.pick(["stop", "kill"]), finalityMs * random.pick([0.3, 1, 2]));
    return story.end(LEADING_BLOCKS * story.blockMs);
  },
};

export const troubledDownload: Theme = {
  name: "troubled-download",
  about: "a node that fetches the whole chain dies, freezes, or has a bad link meanwhile",
  needs: ["node.stop", "node.kill", "disk.wipe", "node.join"],
  add(document, draw) {
    const story = new Story(document, draw);
    const { blockMs } = story;
    const kind = draw.random.pick(possible(draw, ["kill", "pause", "bandwidth", "delay", "loss"]));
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

/** Keeps the kinds of fault that both the backend and the nodes can take. */
function possible({ resolved: { capabilities } }: ThemeDraw, kinds: readonly FaultName[]): readonly FaultName[] {
  const able = capabilities.filter(({ backend, nodeKind }) => backend && nodeKind).map(({ capability }) => capability);
  return kinds.filter((kind) => FAULT_KINDS[kind].needs.every((need) => able.includes(need)));
}
