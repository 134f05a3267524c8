import { atTime, counted } from "../../model/evidence/text.ts";
import { blobFate, nodeFate, txFate } from "./fates.ts";
import {
  type BlobHistory,
  type BlockHistory,
  blockOf,
  type FaultHistory,
  faultsDuring,
  type Gap,
  type History,
  type MetricHistory,
  type NodeHistory,
  type Scheduled,
  type ServiceHistory,
  type Step,
  type TxHistory,
} from "./history.ts";
import { blockName, during, faultName, few, sampleText, shortId } from "./words.ts";

/** The outcome and timeline of one item that `why` can look up. */
export interface Life {
  readonly kind: "transaction" | "blob" | "block" | "node" | "service" | "fault" | "gap" | "metric";
  /** The item's full id, or its name if it has no id. */
  readonly id: string;
  readonly fate: string;
  /** The timeline, in chronological order. */
  readonly steps: readonly Step[];
}

/** Maximum number of results of a lookup. */
const MAX_RESULTS = 10;

/**
 * Finds items by the first four or more digits of their id, or by a name such as `validator-1`, `chaos 2`,
 * `transactions 78`, `slot 31`, `height 20` or `reads.readMs`.
 */
export function lookUp(written: string, history: History): readonly Life[] {
  const wanted = written.trim();
  const digits = /^(?:0x)?([\da-f]{4,})$/.exec(wanted.toLowerCase())?.[1];
  const wantedSlot = Number(/^slot (\d+)$/.exec(wanted)?.[1]);
  const has = (id: string | null) => digits !== undefined && id?.startsWith(digits) === true;
  const is = ({ id = null, name }: { id?: string | null; name: string }) => name === wanted || has(id);
  const isBlock = ({ id, slot, height }: BlockHistory) =>
    has(id) || slot === wantedSlot || wanted === `height ${height}`;
  const lives = <Item>(items: readonly Item[], describe: (item: Item, history: History) => Life) =>
    items.slice(0, MAX_RESULTS).map((item) => describe(item, history));
  return [
    ...lives(history.nodes.filter(is), nodeLife),
    ...lives(history.services?.filter(is) ?? [], serviceLife),
    ...lives(history.faults.filter(is), faultLife),
    ...lives(history.metrics?.filter(is) ?? [], metricLife),
    ...lives(history.blocks.filter(isBlock), blockLife),
    ...lives(
      history.gaps.filter(({ fromSlot, toSlot }) => fromSlot <= wantedSlot && wantedSlot <= toSlot),
      gapLife,
    ),
    ...lives(history.transactions.filter(is), txLife),
    ...lives(history.blobs.filter(is), blobLife),
  ]
    .slice(0, MAX_RESULTS)
    .map((life) => ({ ...life, steps: life.steps.toSorted((a, b) => a.t - b.t) }));
}

/** Returns a step, or none if it never happened. */
function step(t: number | null | undefined, text: string): readonly Step[] {
  return t === null || t === undefined ? [] : [{ t, text }];
}

function sending({ intended, sentAt, askedOf }: Scheduled): readonly Step[] {
  // Timers can fire a fraction of a millisecond early.
  return [
    ...step(Math.min(intended, sentAt ?? intended), "was due"),
    ...step(sentAt, `was sent to ${few(askedOf.slice(0, 1))}`),
  ];
}

function inclusion(one: Scheduled, history: History): readonly Step[] {
  const block = blockOf(one, history);
  return block
    ? [
        ...step(block.seenAt, `was in ${blockName(block)} at height ${block.height}`),
        ...step(block.finalAt, "became final"),
      ]
    : [];
}

function abandonment({ abandonedIn }: TxHistory | BlobHistory, history: History) {
  const abandoned = abandonedIn.flatMap((place) => history.blocks[place] ?? []);
  return abandoned.flatMap((block) => step(block.seenAt, `was in ${blockName(block)}, which is not in the chain`));
}

function txLife(tx: TxHistory, history: History): Life {
  const steps = [
    ...sending(tx),
    ...tx.refusals.flatMap(({ t, node, reason }) => step(t, `was refused by ${node}: ${reason}`)),
    ...tx.acceptances.flatMap(({ t, node, duplicate }) =>
      step(t, `was ${duplicate ? "already known to" : "accepted by"} ${node}`),
    ),
    ...abandonment(tx, history),
    ...inclusion(tx, history),
  ];
  return { kind: "transaction", id: tx.id ?? tx.name, fate: txFate(tx, history), steps };
}

function blobLife(blob: BlobHistory, history: History): Life {
  const { read } = blob;
  const steps = [
    ...sending(blob),
    ...step(blob.dispersedAt, `was dispersed by ${few(blob.askedOf.slice(-1))}`),
    ...abandonment(blob, history),
    ...inclusion(blob, history),
    ...step(read?.t, read?.ok ? "was read back" : `could not be read back: ${read?.why}`),
  ];
  return { kind: "blob", id: blob.id ?? blob.name, fate: blobFate(blob, history), steps };
}

function blockLife(block: BlockHistory, { blocks, chainStart, slotMs }: History): Life {
  const { id, height, slot, seenBy, isCanonical } = block;
  const winner = blocks.find((other) => other.isCanonical && other.height === height);
  const place = isCanonical ? "is in the chain" : winner ? `lost to ${blockName(winner)}` : "is not in the chain";
  const steps = [
    ...step(chainStart + slot * slotMs, `slot ${slot} began`),
    ...step(block.seenAt, `was seen on ${seenBy}, after block ${shortId(block.parent)}`),
    ...step(block.finalAt, "became final"),
  ];
  return {
    kind: "block",
    id,
    fate: `${blockName(block)} has ${counted(block.transactions, "transaction")}, and ${place} at height ${height}`,
    steps,
  };
}

function nodeLife(node: NodeHistory, history: History): Life {
  const faults = faultsDuring({ from: 0, to: history.end }, history.faults, [node.name]);
  // Rolling back a single block is normal: it happens after every tie.
  const deep = node.reorganisations.filter(([, depth]) => depth > 1);
  const steps = [
    ...faults.flatMap((fault) => step(fault.inForce?.from, `was hit by ${faultName(fault)}`)),
    ...node.steps,
    ...(node.leadingGaps ?? []).flatMap(({ from }) => step(from, "stopped making blocks")),
    ...step(node.fork?.t, `left the chain at height ${node.fork?.height}`),
    ...deep.flatMap(([t, depth]) => step(t, `rolled back ${depth} blocks to switch to another branch`)),
  ];
  return { kind: "node", id: node.name, fate: nodeFate(node, history) + madeText(node, history), steps };
}

function serviceLife({ name, starts, offences, steps }: ServiceHistory): Life {
  const fate = `${name} had ${counted(starts, "start")} and ${counted(offences.length, "unexpected exit")}`;
  return { kind: "service", id: name, fate, steps };
}

function madeText({ name }: NodeHistory, { blocks }: History): string {
  const made = blocks.filter(({ leader }) => leader === name);
  const kept = made.filter(({ isCanonical }) => isCanonical).length;
  return made.length === 0 ? "" : `; the chain has ${kept} of its ${counted(made.length, "block")}`;
}

function faultLife(fault: FaultHistory): Life {
  const { name, intended, state, steps } = fault;
  const end = state === "planned" ? "never started" : steps.at(-1)?.text;
  return { kind: "fault", id: name, fate: `${faultName(fault)} was due ${atTime(intended)}, and ${end}`, steps };
}

/** A metric's history has this many of its highest samples, and as many of its lowest. */
const EXTREME_SAMPLES = 5;

function metricLife(metric: MetricHistory, { faults }: History): Life {
  const { name } = metric;
  const sorted = metric.samples.toSorted((a, b) => a.value - b.value);
  const [least, median, most] = [0, Math.ceil(sorted.length / 2) - 1, -1].map((place) =>
    sampleText(sorted.at(place)?.value ?? 0, metric),
  );
  const extremes = new Set([...sorted.slice(0, EXTREME_SAMPLES), ...sorted.slice(-EXTREME_SAMPLES)]);
  const steps = [...extremes].map(({ t, node, value }) => {
    const active = faults.filter(({ inForce }) => inForce && inForce.from <= t && t <= inForce.to);
    return { t, text: `was ${sampleText(value, metric)}${node === null ? "" : ` on ${node}`}${during(active)}` };
  });
  const range =
    sorted.length === 0 ? "" : ` from ${least} to ${most}, with a median of ${median}; these are the extremes`;
  return { kind: "metric", id: name, fate: `${name} has ${counted(sorted.length, "sample")}${range}`, steps };
}

function gapLife({ from, to, fromSlot, toSlot, text }: Gap): Life {
  const steps = [...step(from, `slot ${fromSlot} began`), ...step(to, `slot ${toSlot} ended`)];
  return { kind: "gap", id: `from slot ${fromSlot}`, fate: text, steps };
}
