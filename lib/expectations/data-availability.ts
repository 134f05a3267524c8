import * as v from "valibot";
import { type BlobLife, foldBlobs } from "../evidence/folds/blobs.ts";
import { foldWipes } from "../evidence/folds/faults.ts";
import { generatorHealth, MAX_UNHEALTHY_PERCENT } from "../evidence/folds/generator-health.ts";
import type { Window } from "../evidence/folds/window.ts";
import { LATENCY_FIGURES, latencyFigures } from "../evidence/latency.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Judgement } from "../model/verdict.ts";
import { percent } from "../plan/limits.ts";
import {
  badShares,
  badSharesOf,
  excusesOf,
  explainBlob,
  explainChannel,
  explainRead,
  isReadBack,
  judgeSamples,
  shareFigures,
} from "./blob-fate.ts";
import type { BuiltInExpectation } from "./built-in.ts";
import { counted, healthFindings, inWindow, listed, names, percentOf, percentText } from "./findings.ts";
import { marginsOf } from "./margins.ts";
import type { Sample } from "./percentiles.ts";
import { readBack, sampleBlobs } from "./read-back.ts";

/** Inscriptions and blobs are in the chain, and blobs can be read back from their holders. */
const schema = v.strictObject({
  /** Lowest share of the channels whose inscription the chain must contain. */
  minInscribedPercent: v.optional(percent, 100),
  /** Lowest share of the blobs that the chain must contain. */
  minIncludedPercent: v.optional(percent, 95),
  /** Lowest share of those blobs that must be recovered. */
  minReadPercent: v.optional(percent, 100),
  /** Highest share of bad shares. */
  maxBadSharesPercent: v.optional(percent, 0),
});
type Options = v.InferOutput<typeof schema>;

/**
 * Expects that inscriptions and blobs are in the chain, and that blobs can be recovered unchanged from their holders.
 */
export const dataAvailability: BuiltInExpectation<typeof schema> = {
  kind: "data-availability",
  options: schema,
  comes: "with-workload",
  needsChain: true,
  dependsOnPace: true,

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
    ...LATENCY_FIGURES,
    "sharesGood",
    "sharesMissing",
    "sharesCorrupt",
    "sharesUnreachable",
    "sampled",
    "sampledWhole",
    "sampledOutOfReach",
    "survivorSets",
  ],

  margins: (judgement) =>
    marginsOf(judgement, [
      ["includedPercent", "at least", "minIncludedPercent", "lost-blobs"],
      ["readPercent", "at least", "minReadPercent", "lost-blobs"],
    ]),

  describe(options) {
    return [
      `${options.minInscribedPercent} % of the inscriptions and ${options.minIncludedPercent} % of the blobs included, ${options.minReadPercent} % of those read back`,
    ];
  },

  observe: sampleBlobs,
  collect: readBack,
  judge: inWindow(judge),
};

function judge(evidence: Evidence, window: Window, limits: Options): Judgement {
  const { channels, blobs } = foldBlobs(evidence.events, window.closedSeq);
  const inscribed = channels.filter(({ block }) => block !== null);
  // A blob that was given up before any executor could take it counts as sent, like one that all of them refused.
  const sent = blobs.filter(({ startedAt, failed }) => startedAt !== null || failed !== null);
  const included = sent.filter(({ block }) => block !== null);
  const asked = included.filter(({ read }) => read !== null);
  const read = asked.filter(isReadBack);
  const inscribedPercent = percentOf(inscribed.length, channels.length);
  const includedPercent = percentOf(included.length, sent.length);
  const readPercent = percentOf(read.length, asked.length);
  const unhealthy = generatorHealth(blobs, window.slotMs).filter(({ healthy }) => !healthy);

  const looked = lookedAt(included, evidence);
  const excused = excusesOf(evidence, window);
  const bad = badSharesOf(looked, excused);
  const shares = looked.reduce((sum, blob) => sum + (blob.read?.holders.length ?? 0), 0);
  const badSharesPercent = shares === 0 ? 0 : percentOf(bad.length, shares);
  const spoiled = bad.length > 0 && badSharesPercent > limits.maxBadSharesPercent;
  const blame = `; ${bad.length} of ${counted(shares, "share")} lost or spoilt by ${names(bad.map(({ node }) => node))} (at most ${limits.maxBadSharesPercent} % allowed)`;

  const samples = judgeSamples(evidence, blobs, excused);
  const unsampled = samples.findings.length;
  const missingSamples = `; ${counted(unsampled, "blob")} not given back by surviving holders in mid-run`;
  const facts =
    `${inscribed.length} of ${counted(channels.length, "inscription")} included (at least ${limits.minInscribedPercent} % needed), ` +
    `${included.length} of ${counted(sent.length, "blob")} included (${percentText(includedPercent)}, at least ${limits.minIncludedPercent} % needed), ` +
    `${read.length} of ${asked.length} read back (${percentText(readPercent)}, at least ${limits.minReadPercent} % needed)${spoiled ? blame : ""}${unsampled > 0 ? missingSamples : ""}`;
  const failed =
    inscribedPercent < limits.minInscribedPercent ||
    includedPercent < limits.minIncludedPercent ||
    readPercent < limits.minReadPercent ||
    unsampled > 0 ||
    spoiled;
  const wipes = foldWipes(evidence.events);
  const undecidable = undecidableBecause(channels.length, sent, included.length - asked.length, unhealthy.length);
  return {
    outcome: failed ? "failed" : undecidable === null ? "passed" : "inconclusive",
    summary: failed || undecidable === null ? facts : `${undecidable}; ${facts}`,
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
      ...latencyFigures(included.map(latencyOf)),
      ...shareFigures(asked),
      ...samples.figures,
    },
    limits: {
      minInscribedPercent: limits.minInscribedPercent,
      minIncludedPercent: limits.minIncludedPercent,
      minReadPercent: limits.minReadPercent,
      maxBadSharesPercent: limits.maxBadSharesPercent,
      maxMissedOrLatePercent: MAX_UNHEALTHY_PERCENT,
    },
    findings: listed([
      ...channels.filter(({ block }) => block === null).map(explainChannel),
      ...asked.filter((blob) => !isReadBack(blob)).map((blob) => explainRead(blob, wipes)),
      ...samples.findings,
      ...sent.filter(({ block }) => block === null).map(explainBlob),
      ...badShares(asked),
      ...healthFindings(unhealthy, evidence.events),
    ]),
  };
}

/**
 * Returns the included blobs that were read back, with the result from the end of the settle stage. If the run ended
 * before that, the last sample counts.
 */
function lookedAt(included: readonly BlobLife[], { events }: Evidence): readonly BlobLife[] {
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
function undecidableBecause(
  channels: number,
  sent: readonly BlobLife[],
  unread: number,
  unhealthy: number,
): string | null {
  if (channels === 0) return "no channel was opened";
  if (sent.length === 0) return "no blob was sent";
  if (unread > 0) return `${counted(unread, "included blob")} not read back, because the run ended first`;
  if (unhealthy > 0) return `${counted(unhealthy, "workload")} did not keep the planned rate`;
  return null;
}

/** Returns the latency of each blob in the chain, and the node that dispersed it. */
export function blobLatencies({ events }: Evidence, window: Window): readonly Sample[] {
  const { blobs } = foldBlobs(events, window.closedSeq);
  return blobs
    .filter(({ startedAt, failed, block }) => (startedAt !== null || failed !== null) && block !== null)
    .map((life) => ({
      value: latencyOf(life),
      node: life.dispersed?.node,
      of: `blob ${life.dispersed?.blob} (${life.workload} ${life.n})${life.dispersed ? `, dispersed by ${life.dispersed.node}` : ""}`,
    }));
}

/** Returns the time from the scheduled start until an observer first saw the blob's block. */
function latencyOf({ block, intended }: BlobLife): number {
  return (block?.t ?? intended) - intended;
}
