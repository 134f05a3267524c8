/**
 * Decides whether the blobs reached the chain and can be read back:
 *
 * 1. It leaves out the blobs that couldn't be sent during a planned outage of all nodes.
 * 2. The check fails if too few inscriptions or blobs are in the chain, or if too few blobs could be read back.
 * 3. It fails if nodes lost, corrupted or didn't return their shares, unless a fault excuses that.
 * 4. Without a failure, it is inconclusive if nothing was sent, if the run ended before a blob was read, or if the
 *    traffic fell behind its schedule.
 */

import * as v from "valibot";
import { sumBy } from "../core/statistics/sum.ts";
import { type BlobLife, foldBlobs } from "../model/evidence/folds/blobs.ts";
import { latencyOf, MAX_UNHEALTHY_PERCENT, measureLatency } from "../model/evidence/folds/start.ts";
import { Timeline } from "../model/evidence/folds/timeline.ts";
import type { Window } from "../model/evidence/folds/window.ts";
import { Excuses } from "../model/evidence/judgement/excuses.ts";
import { LATENCY_METRICS, latencyMetrics } from "../model/evidence/latency.ts";
import type { Sample } from "../model/evidence/measured.ts";
import { counted, names } from "../model/evidence/text.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Judgement } from "../model/verdict.ts";
import { percent } from "../plan/bounds.ts";
import { DATA_AVAILABILITY_RULES } from "./data-availability.rules.ts";
import { unhealthyGenerators } from "./generator-health.ts";
import {
  excusesOf,
  explainBadShares,
  explainBlob,
  explainChannel,
  explainRead,
  holdersOfBadShares,
  isReadBack,
  judgeSamples,
  readLateness,
  shareMetrics,
} from "./judging/blob-fate.ts";
import { outsideOutages } from "./judging/fault-times.ts";
import { conclude, inWindow, listed, percentOf, percentText } from "./judging/judgements.ts";
import { lateIn, tooMany } from "./judging/lateness.ts";
import { marginsOf } from "./judging/margins.ts";
import { type Judging, withViolations } from "./judging/violations.ts";
import { foldWipes } from "./judging/wipes.ts";
import type { BuiltInExpectation } from "./kind.ts";
import { readBack, sampleBlobs } from "./read-back.ts";

/** Limits on lost inscriptions, lost blobs and bad shares. */
const schema = v.strictObject({
  /** Minimum percentage of channels whose inscription must be in the chain. */
  minInscribedPercent: v.optional(percent, 100),
  /** Minimum percentage of blobs that must be in the chain. */
  minIncludedPercent: v.optional(percent, 95),
  /** Minimum percentage of included blobs that must be recoverable. */
  minReadPercent: v.optional(percent, 100),
  /** Maximum percentage of shares that may be corrupt or missing. */
  maxBadSharesPercent: v.optional(percent, 0),
});
type Options = v.InferOutput<typeof schema>;

/** Expects that inscriptions and blobs are in the chain, and that the blobs can be recovered unchanged. */
export const dataAvailability: BuiltInExpectation<typeof schema> = {
  kind: "data-availability",
  rule: "blobs are in the chain and can be read back",
  rules: DATA_AVAILABILITY_RULES,
  options: schema,
  comes: "with-workload",
  needsChain: true,
  dependsOnPace: true,
  traits: ["seesSymptoms"],

  planning: {
    describe: (options) => [
      `${options.minInscribedPercent} % of the inscriptions and ${options.minIncludedPercent} % of the blobs included, ${options.minReadPercent} % of those read back`,
    ],
  },

  observing: {
    observe: sampleBlobs,
    collect: readBack,
  },

  judge: withViolations(inWindow(judge)),

  results: {
    figures: () => [
      "channels",
      "inscribed",
      "planned",
      "missed",
      "sent",
      "dispersed",
      "included",
      "includedPercent",
      "readBack",
      "readPercent",
      "badShares",
      ...LATENCY_METRICS,
      "sharesGood",
      "sharesMissing",
      "sharesCorrupt",
      "sharesUnreachable",
      "sampled",
      "sampledWhole",
      "sampledOutOfReach",
      "survivorSets",
    ],
    latencies: blobLatencies,
    margins: marginsOf([
      ["includedPercent", "at least", "minIncludedPercent", "lost-blobs"],
      ["readPercent", "at least", "minReadPercent", "lost-blobs"],
    ]),
  },
};

function judge(evidence: Judging, window: Window, limits: Options): Judgement {
  const { channels, blobs: all } = foldBlobs(evidence.events, window.closedSeq);
  const planned = outsideOutages(evidence, all, ({ dispersed, block }) => dispersed !== null || block !== null);
  const blobs = planned.judged;
  const inscribed = channels.filter(({ block }) => block !== null);
  const sent = blobs.filter(wasSent);
  const included = sent.filter(({ block }) => block !== null);
  const asked = included.filter(({ read }) => read !== null);
  const read = asked.filter(isReadBack);
  const inscribedPercent = percentOf(inscribed.length, channels.length);
  const includedPercent = percentOf(included.length, sent.length);
  const readPercent = percentOf(read.length, asked.length);
  const paced = planned.paced.filter(hadExecutor(evidence, window));
  const unhealthy = unhealthyGenerators(paced, window.slotMs, MAX_UNHEALTHY_PERCENT, evidence.events);

  const checked = withLatestRead(included, evidence);
  const excused = excusesOf(evidence, window);
  const bad = holdersOfBadShares(checked, excused);
  const shares = sumBy(checked, (blob) => blob.read?.holders.length ?? 0);
  const badSharesPercent = shares === 0 ? 0 : percentOf(bad.length, shares);
  const spoiled = bad.length > 0 && badSharesPercent > limits.maxBadSharesPercent;
  const blame = `${bad.length} of ${counted(shares, "share")} lost or corrupted by ${names(bad)} (at most ${limits.maxBadSharesPercent} % allowed)`;

  const samples = judgeSamples(evidence, blobs, excused);
  const unsampled = samples.findings.length;
  const missingSamples = `${counted(unsampled, "blob")} not returned by the surviving holders during the run`;
  const inclusion =
    sent.length === 0
      ? "no blob sent"
      : `${included.length} of ${counted(sent.length, "blob")} included (${percentText(includedPercent)}, at least ${limits.minIncludedPercent} % needed)`;
  const reading =
    asked.length === 0
      ? "no blob read back"
      : `${read.length} of ${asked.length} read back (${percentText(readPercent)}, at least ${limits.minReadPercent} % needed)`;
  const opening = `${inscribed.length} of ${counted(channels.length, "inscription")} included (at least ${limits.minInscribedPercent} % needed)`;
  // The terminal shows only the beginning of a passed check's line, so the facts about blobs come first.
  const facts = `${inclusion}, ${reading}, ${opening}${spoiled ? `; ${blame}` : ""}${unsampled > 0 ? `; ${missingSamples}` : ""}`;
  const untilEnd = (from: number) => lateIn({ from, to: window.closedAt });
  const ofReads = (lives: readonly BlobLife[]) =>
    lives.flatMap((life) => (life.read ? readLateness(life, life.read) : []));
  const spare = (least: number, of: readonly unknown[]) => (1 - least / 100) * of.length;
  const broken = [
    inscribedPercent < limits.minInscribedPercent && {
      kind: "inscriptions-not-included" as const,
      text: opening,
      fields: { percent: inscribedPercent },
      cases: [untilEnd(window.openedAt)],
      allowed: 0,
    },
    includedPercent < limits.minIncludedPercent && {
      kind: "blobs-not-included" as const,
      text: inclusion,
      fields: { percent: includedPercent },
      cases: sent.filter(({ block }) => block === null).map(({ intended }) => untilEnd(intended)),
      allowed: spare(limits.minIncludedPercent, sent),
    },
    readPercent < limits.minReadPercent && {
      kind: "blobs-not-read" as const,
      text: reading,
      fields: { percent: readPercent },
      cases: ofReads(asked.filter((blob) => !isReadBack(blob))),
      allowed: spare(limits.minReadPercent, asked),
    },
    unsampled > 0 && {
      kind: "blobs-not-returned" as const,
      text: missingSamples,
      fields: { blobs: unsampled },
      cases: samples.cases,
      allowed: 0,
    },
    spoiled && {
      kind: "bad-shares" as const,
      text: blame,
      fields: { percent: badSharesPercent, holders: names(bad) },
      cases: ofReads(checked.flatMap((blob) => holdersOfBadShares([blob], excused).map(() => blob))),
      allowed: (limits.maxBadSharesPercent / 100) * shares,
    },
  ].flatMap((limit) => (limit ? tooMany(new Excuses(evidence.events), limit) : []));
  const wipes = foldWipes(evidence.events);
  const doubt = whyInconclusive(channels.length, sent.length, included.length - asked.length, unhealthy.length);
  return {
    ...conclude(broken.filter(evidence.fails).length > 0, doubt, [facts, ...planned.facts].join("; ")),
    figures: {
      channels: channels.length,
      inscribed: inscribed.length,
      planned: blobs.length,
      missed: blobs.filter(({ missed }) => missed !== null).length,
      sent: sent.length,
      dispersed: sent.filter(({ dispersed }) => dispersed !== null).length,
      included: included.length,
      includedPercent,
      readBack: read.length,
      readPercent,
      badShares: bad.length,
      ...latencyMetrics(included.map((life) => latencyOf(life, evidence.events))),
      ...shareMetrics(asked),
      ...samples.figures,
    },
    limits: { ...limits, maxMissedOrLatePercent: MAX_UNHEALTHY_PERCENT },
    findings: listed([
      ...channels.filter(({ block }) => block === null).map(explainChannel),
      ...asked.filter((blob) => !isReadBack(blob)).map((blob) => explainRead(blob, wipes)),
      ...samples.findings,
      ...sent.filter(({ block }) => block === null).map(explainBlob),
      ...explainBadShares(asked),
      ...unhealthy,
    ]),
  };
}

/**
 * Returns a test for whether an executor was running when a blob was due. If none was, the late send isn't the load
 * generator's fault, and the wait counts as latency.
 */
function hadExecutor({ events, plan }: Evidence, { closedSeq }: Window): (blob: BlobLife) => boolean {
  const executors = plan.topology.nodes.filter(({ role }) => role === "executor");
  const timeline = new Timeline({ events, plan }, closedSeq);
  const away = executors.map(({ name }) => timeline.absencesOf(name));
  return ({ intended }) =>
    away.some((own) => !own.some(({ cause, from, to }) => cause === "ended" && from <= intended && intended < to));
}

/** A blob also counts as sent if the workload gave up on it because no executor was running. */
function wasSent({ startedAt, failed }: BlobLife): boolean {
  return startedAt !== null || failed !== null;
}

/**
 * Returns the included blobs that were read back, with the result from the end of the settle stage. If the run ended
 * before that, the last sample counts.
 */
function withLatestRead(included: readonly BlobLife[], { events }: Evidence): readonly BlobLife[] {
  const sampled = new Map(
    events.flatMap((event) =>
      event.type === "blob.sampled" ? [[event.blob, { ...event, type: "blob.read" as const }]] : [],
    ),
  );
  return included.flatMap((blob) => {
    const read = blob.read ?? sampled.get(blob.dispersed?.blob ?? "") ?? null;
    return read === null ? [] : [{ ...blob, read }];
  });
}

/** Returns why the evidence is not enough to pass, or null when it is. */
function whyInconclusive(channels: number, sent: number, unread: number, unhealthy: number): string | null {
  if (channels === 0) return "no channel was opened";
  if (sent === 0) return "no blob was sent";
  if (unread > 0) return `${counted(unread, "included blob")} not read back, because the run ended first`;
  if (unhealthy > 0) return `${counted(unhealthy, "workload")} could not sustain the planned rate`;
  return null;
}

/** Returns the latency of each blob in the chain, and the node that dispersed it. */
function blobLatencies(evidence: Evidence, window: Window): readonly Sample[] {
  const { blobs } = foldBlobs(evidence.events, window.closedSeq);
  return blobs
    .filter((life) => wasSent(life) && life.block !== null)
    .map((life) => ({
      ...measureLatency(life, evidence, window),
      node: life.dispersed?.node,
      of: `blob ${life.dispersed?.blob} (${life.workload} ${life.n})${life.dispersed ? `, dispersed by ${life.dispersed.node}` : ""}`,
    }));
}
