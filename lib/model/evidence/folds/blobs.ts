import { getOrMake } from "../../../core/get-or-make.ts";
import type { BlobId, ChannelId, HeaderId, MessageId } from "../../chain/types.ts";
import type { EventOf, RunEvent } from "../../events/events.ts";
import { foldChain, type SeenEvent } from "./chain.ts";
import type { Draft, Start } from "./start.ts";

/** The history of a channel's inscription, from its submission to the chain. */
export interface ChannelLife {
  readonly channel: ChannelId;
  readonly message: MessageId | null;
  readonly accepted: boolean;
  /** Why the workload gave up sending; null if it did not. */
  readonly failed: string | null;
  /** The canonical block that contains the inscription when the window closes. */
  readonly block: SeenEvent | null;
}

/** The history of one scheduled blob, from its schedule to its recovery. */
export interface BlobLife extends Start {
  readonly channel: ChannelId;
  /** The dispersal, with the blob's id and the digest of its data; null if no executor dispersed it. */
  readonly dispersed: EventOf<"blob.dispersed"> | null;
  /** The time of the first dispersal, which is earlier than `dispersed` if the blob was sent again. */
  readonly firstDispersedAt: number | null;
  /** The blocks outside the canonical chain that contain one of the attempts to send this blob. */
  readonly orphanedIn: readonly HeaderId[];
  /** Why the workload gave up sending; null if it did not. */
  readonly failed: string | null;
  /** Result of reading the blob back; null when that was never tried. */
  readonly read: EventOf<"blob.read"> | null;
}

/**
 * Builds the history of every channel and scheduled blob. Events after `untilSeq` are ignored, except for the results
 * of reading blobs back.
 */
export function foldBlobs(
  events: readonly RunEvent[],
  untilSeq: number,
): { readonly channels: readonly ChannelLife[]; readonly blobs: readonly BlobLife[] } {
  const channels = new Map<ChannelId, Draft<ChannelLife>>();
  const blobs = new Map<string, Draft<BlobLife>>();
  const reads = new Map<BlobId, EventOf<"blob.read">>();
  // Keep the message ids of all attempts. On real nodes each attempt has different bytes, and any attempt may be the
  // one that reaches the chain.
  const inscriptions = new Map<ChannelId, MessageId[]>();
  const dispersals = new Map<BlobLife, EventOf<"blob.dispersed">[]>();
  const channelOf = ({ channel }: { channel: ChannelId }) =>
    getOrMake(channels, channel, () => ({ channel, message: null, accepted: false, failed: null, block: null }));
  for (const event of events) {
    if (event.type === "blob.read") reads.set(event.blob, event);
    if (event.seq > untilSeq) continue;
    if (event.type === "inscription.submitted") {
      channelOf(event).message = event.message;
      getOrMake(inscriptions, event.channel, () => []).push(event.message);
    }
    if (event.type === "inscription.accepted") channelOf(event).accepted = true;
    if (event.type === "inscription.failed") channelOf(event).failed = event.why;
    if (!event.type.startsWith("blob.") || !("n" in event && "workload" in event)) continue;
    const key = `${event.workload}/${event.n}`;
    if (event.type === "blob.planned") blobs.set(key, draftBlob(event));
    const blob = blobs.get(key);
    if (!blob) continue;
    if (event.type === "blob.submitted") {
      blob.startedAt ??= event.t;
      blob.channel = event.channel;
      blob.askedOf = [...blob.askedOf, event.node];
    }
    if (event.type === "blob.dispersed") getOrMake(dispersals, blob, () => []).push(event);
    if (event.type === "blob.failed") blob.failed = event.why;
    if (event.type === "blob.missed") blob.missed = event.why;
    if (event.type === "blob.missed" && event.blocked) blob.wasBlocked = true;
  }

  const byMessage = new Map<MessageId | null, SeenEvent>();
  const byBlob = new Map<BlobId, SeenEvent>();
  const { canonical } = foldChain(events, untilSeq);
  const orphans = orphanedBlobs(events, untilSeq, canonical);
  for (const block of canonical) {
    for (const { id, blob } of block.messages) {
      byMessage.set(id, block);
      if (blob !== null && !byBlob.has(blob)) byBlob.set(blob, block);
    }
  }
  for (const channel of channels.values()) {
    channel.message = inscriptions.get(channel.channel)?.findLast((id) => byMessage.has(id)) ?? channel.message;
    channel.block = byMessage.get(channel.message) ?? null;
  }
  for (const blob of blobs.values()) {
    const attempts = dispersals.get(blob) ?? [];
    blob.dispersed = attempts.findLast((attempt) => byBlob.has(attempt.blob)) ?? attempts.at(-1) ?? null;
    if (!blob.dispersed) continue;
    blob.firstDispersedAt = attempts[0]?.t ?? null;
    blob.orphanedIn = [...new Set(attempts.flatMap((attempt) => orphans.get(attempt.blob) ?? []))];
    blob.block = byBlob.get(blob.dispersed.blob) ?? null;
    blob.read = reads.get(blob.dispersed.blob) ?? null;
  }
  return { channels: [...channels.values()], blobs: [...blobs.values()] };
}

/** Returns the blocks outside the canonical chain that contain each blob. */
function orphanedBlobs(events: readonly RunEvent[], untilSeq: number, canonical: readonly SeenEvent[]) {
  const kept = new Set(canonical.map(({ block }) => block));
  const blocks = new Map<BlobId, HeaderId[]>();
  for (const event of events) {
    if (event.type !== "block.seen" || event.seq > untilSeq || kept.has(event.block)) continue;
    for (const { blob } of event.messages) if (blob !== null) getOrMake(blocks, blob, () => []).push(event.block);
  }
  return blocks;
}

function draftBlob({ workload, n, intended, channel }: EventOf<"blob.planned">): Draft<BlobLife> {
  const unsent = { startedAt: null, missed: null, askedOf: [], block: null };
  return {
    workload,
    n,
    intended,
    channel,
    ...unsent,
    dispersed: null,
    firstDispersedAt: null,
    orphanedIn: [],
    failed: null,
    read: null,
  };
}
