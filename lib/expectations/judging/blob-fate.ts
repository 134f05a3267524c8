import type { EventOf } from "../../model/events/events.ts";
import type { BlobLife, ChannelLife } from "../../model/evidence/folds/blobs.ts";
import { foldStakeAlive } from "../../model/evidence/folds/reach.ts";
import type { Window } from "../../model/evidence/folds/window.ts";
import { GRACES } from "../../model/evidence/graces.ts";
import type { Lateness } from "../../model/evidence/judgement/excuses.ts";
import { atTime, counted, names } from "../../model/evidence/text.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Metric } from "../../model/verdict.ts";
import { lateIn } from "./lateness.ts";
import { foldWipes, type Wipe } from "./wipes.ts";

type Holder = NonNullable<BlobLife["read"]>["holders"][number];

/** Returns whether a blob was recovered from its holders unchanged. */
export function isReadBack({ read, dispersed }: BlobLife): boolean {
  return read?.ok === true && read.data === dispersed?.data;
}

/** Explains why a channel was not opened, as far as the events show. */
export function explainChannel({ channel, message, accepted, failed }: ChannelLife): string {
  if (failed !== null) return `channel ${channel}: its inscription failed: ${failed}`;
  if (!accepted) return `channel ${channel}: no node accepted its inscription ${message}`;
  return `channel ${channel}: its inscription ${message} was accepted but is in no canonical block`;
}

/** Explains why a blob that was sent is not in the chain. */
export function explainBlob(blob: BlobLife): string {
  const { workload, n, dispersed, failed, askedOf } = blob;
  const what = `blob ${workload} ${n} on channel ${blob.channel}`;
  if (dispersed) {
    return `${what} was dispersed by ${dispersed.node} ${atTime(dispersed.t)} as ${dispersed.blob} but is in no canonical block`;
  }
  const asked = names(askedOf);
  return `${what} was never dispersed: tried ${asked}${failed === null ? "" : `; ${failed}`}`;
}

/** Explains why a blob in the chain could not be recovered, and which of its shares were lost with a wiped disk. */
export function explainRead(blob: BlobLife, wipes: readonly Wipe[]): string {
  const { read, dispersed } = blob;
  const bad = (read?.holders ?? []).filter(({ outcome }) => outcome !== "good");
  const details = [...Map.groupBy(bad, ({ node, outcome }) => `${outcome} on ${node}`)].map(([where, held]) => {
    const wipe = wipes.find(({ node, to }) => node === held[0]?.node && dispersed && to > dispersed.t);
    const why =
      wipe && held[0]?.outcome === "missing"
        ? `, whose disk was ${wipe.isEmpty ? "wiped" : "set back"} ${atTime(wipe.from)}`
        : "";
    return `; share ${names(held.map(({ share }) => String(share)))} ${where}${why}`;
  });
  if (read?.ok)
    return `blob ${dispersed?.blob} came back as ${read.data}, but ${dispersed?.data} was sent${details.join("")}`;
  return `blob ${dispersed?.blob} could not be recovered: ${read?.why}${details.join("")}`;
}

/** Summarises each holder's missing, corrupt and unreachable shares, one line per holder and problem. */
export function explainBadShares(blobs: readonly BlobLife[]): readonly string[] {
  const bad = blobs.flatMap(({ read }) =>
    (read?.holders ?? [])
      .filter(({ outcome }) => outcome !== "good")
      .map((holder) => ({ ...holder, blob: read?.blob })),
  );
  return [...Map.groupBy(bad, ({ node, outcome }) => `${node}: ${outcome}`).values()]
    .sort((a, b) => b.length - a.length)
    .map((all) => {
      const { node, outcome, blob, share } = all[0] as (typeof bad)[number];
      return `${node}: ${counted(all.length, "share")} ${outcome}, starting with blob ${blob}, share ${share}`;
    });
}

const OUTCOMES = ["good", "missing", "corrupt", "unreachable"] as const;

/**
 * Counts the shares of all holders as metrics of a judgement: `sharesGood`, `sharesMissing`, `sharesCorrupt` and
 * `sharesUnreachable`. `shares of <node>` has the same counts for each holder, in words.
 */
export function shareMetrics(blobs: readonly BlobLife[]): Readonly<Record<string, Metric>> {
  const holders = blobs.flatMap(({ read }) => read?.holders ?? []);
  const count = (list: readonly Holder[], outcome: Holder["outcome"]) =>
    list.filter((holder) => holder.outcome === outcome).length;
  const inWords = (list: readonly Holder[]) =>
    OUTCOMES.filter((outcome) => count(list, outcome) > 0).map((outcome) => `${count(list, outcome)} ${outcome}`);
  const byNode = [...Map.groupBy(holders, ({ node }) => node)].sort(([a], [b]) => (a < b ? -1 : 1));
  return {
    sharesGood: count(holders, "good"),
    sharesMissing: count(holders, "missing"),
    sharesCorrupt: count(holders, "corrupt"),
    sharesUnreachable: count(holders, "unreachable"),
    ...Object.fromEntries(byNode.map(([node, list]) => [`shares of ${node}`, inWords(list).join(", ")])),
  };
}

type Sample = EventOf<"blob.sampled">;

/** Faults can leave many different sets of surviving holders, so the metrics list only the most frequent ones. */
const LISTED_SETS = 8;

/**
 * Judges the blobs that were read back during the drive. A holder is excused if it was unreachable, or if a fault
 * blocked or deleted its share. If the remaining holders cover enough subnetworks, they must return the original data;
 * each failure to do so is a finding. Otherwise the blob counts as unreachable.
 */
export function judgeSamples({ events, plan }: Evidence, blobs: readonly BlobLife[], excused: ShareExcuse) {
  const needed = plan.da?.needed ?? 1;
  const sent = Map.groupBy(blobs, ({ dispersed }) => dispersed?.blob);
  // Find the latest dispersal of this blob. Small blobs can be sent several times, because equal data has the same id.
  const lifeOf = ({ blob, t }: Sample) =>
    sent.get(blob)?.findLast(({ dispersed }, i) => i === 0 || (dispersed && dispersed.t <= t));
  const samples = events.filter((event) => event.type === "blob.sampled").filter(({ blob }) => sent.has(blob));
  const isIntact = (sample: Sample) => sample.ok && sample.data === lifeOf(sample)?.dispersed?.data;
  /**
   * Counts the subnetworks that should have returned a share: a holder was reachable, and no fault explains a missing
   * share.
   */
  const sharesInReach = (sample: Sample) => {
    const { holders, t } = sample;
    const life = lifeOf(sample);
    const bound = holders.filter(
      ({ node, outcome }) =>
        outcome !== "unreachable" && !(outcome === "missing" && life !== undefined && excused(life, node, t)),
    );
    return new Set(bound.map(({ share }) => share)).size;
  };
  const outOfReach = samples.filter((sample) => !isIntact(sample) && sharesInReach(sample) < needed);
  const lost = samples.filter((sample) => !isIntact(sample) && sharesInReach(sample) >= needed);
  const sets = [...Map.groupBy(samples, survivors)].sort((a, b) => b[1].length - a[1].length);
  return {
    figures: {
      sampled: samples.length,
      sampledWhole: samples.filter(isIntact).length,
      sampledOutOfReach: outOfReach.length,
      survivorSets: sets.length,
      ...Object.fromEntries(
        sets
          .slice(0, LISTED_SETS)
          .map(([set, own]) => [`from ${set}`, `${own.filter(isIntact).length} of ${own.length} whole`]),
      ),
    },
    findings: lost.map(explainSample),
    cases: lost.map((sample) => readLateness(lifeOf(sample), sample)),
  };
}

/**
 * Returns the period in which a slow machine could have spoiled a read. A share can miss its holder during the
 * dispersal, and a holder can miss a request. Slowness never excuses changed data.
 */
export function readLateness(blob: BlobLife | undefined, read: Omit<Sample, "type">): Lateness {
  const has = (outcome: Holder["outcome"]) => read.holders.some((holder) => holder.outcome === outcome);
  if (has("corrupt") || (read.ok && read.data !== blob?.dispersed?.data)) return { atMs: read.t };
  if (!blob?.dispersed || !has("missing")) return lateIn({ from: read.t - GRACES.connect.ms, to: read.t });
  return lateIn({ from: blob.intended, to: blob.dispersed.t });
}

/** Names the holders that answered. */
function survivors({ holders }: Sample): string {
  const answered = holders.filter(({ outcome }) => outcome !== "unreachable").map(({ node }) => node);
  return [...new Set(answered)].sort().join(" ") || "nobody";
}

function explainSample({ t, blob, ok, why, holders }: Sample): string {
  const bad = holders.filter(({ outcome }) => outcome === "missing" || outcome === "corrupt");
  const blamed = bad.map(({ node, share, outcome }) => `share ${share} ${outcome} on ${node}`);
  const what = ok ? "returned different data" : `did not return it: ${why}`;
  return `blob ${blob} ${atTime(t)}: its surviving holders ${what}${blamed.length > 0 ? `; ${names(blamed)}` : ""}`;
}

/** Returns whether a fault may explain why a holder lacked its share of a blob at time `t`. */
type ShareExcuse = (blob: BlobLife, holder: string, t: number) => boolean;

/**
 * A missing share is excused in two cases. Either a fault affected the holder or the executor during dispersal: an
 * unreachable holder isn't retried, because another one has the same share. Or the holder's disk was wiped later.
 */
export function excusesOf({ events, plan }: Evidence, window: Window): ShareExcuse {
  const wipes = foldWipes(events);
  const { isUndisturbed } = foldStakeAlive({ events, plan }, window);
  // Custom workloads can wipe disks without a recorded event.
  const hasCustom = plan.workloads.some(({ custom }) => custom);
  const ended = events.filter((event) => event.type === "node.ended");
  const mayBeWiped = (node: string, since: number, t: number) =>
    wipes.some((wipe) => wipe.node === node && wipe.to > since && wipe.from < t) ||
    (hasCustom && ended.some((end) => end.node === node && end.t > since && end.t < t));
  return ({ startedAt, dispersed }, holder, t) => {
    if (startedAt === null || !dispersed) return true;
    const graceFrom = startedAt - GRACES.connect.ms;
    // If a node was unresponsive during startup, excuse only the missing shares that were sent right after startup.
    const settledAt = window.openedAt + GRACES.dial.ms;
    const from = startedAt < settledAt ? graceFrom : Math.max(graceFrom, settledAt);
    const to = dispersed.t + window.slotMs;
    return (
      mayBeWiped(holder, dispersed.t, t) || !isUndisturbed(holder, from, to) || !isUndisturbed(dispersed.node, from, to)
    );
  };
}

/**
 * Returns the holder of each bad share. Corrupt shares always count, because a holder can verify them. Missing ones
 * count unless a fault excuses them.
 */
export function holdersOfBadShares(blobs: readonly BlobLife[], excused: ShareExcuse): readonly string[] {
  return blobs.flatMap((blob) => {
    const { holders = [], t = 0 } = blob.read ?? {};
    return holders
      .filter(({ node, outcome }) => outcome === "corrupt" || (outcome === "missing" && !excused(blob, node, t)))
      .map(({ node }) => node);
  });
}
