import { bytesToHex } from "../core/bytes.ts";
import { CodedError, errorText, must } from "../core/errors.ts";
import { sumBy } from "../core/statistics/sum.ts";
import { blake2b256 } from "../model/chain/blake2b.ts";
import type { BlobId, Share } from "../model/chain/types.ts";
import type { EventData } from "../model/events/events.ts";
import type { BlockFeed, SeenBlock } from "../model/feed.ts";
import type { BlobCode } from "../model/node/node-chain.ts";
import type { RunContext } from "../model/run-context.ts";

type Holder = EventData<"blob.read">["holders"][number];

const SHARE_TIMEOUT_MS = 5_000;
/** Sampling uses at most 1 / `SAMPLED_PART` of the time, because large blobs keep nodes busy. */
const SAMPLED_PART = 5;
/** Minimum number of blocks on top of a sampled blob. With fewer, a reorganisation may remove it. */
const SETTLED_BLOCKS = 2;
/** Limits on concurrent reads. Beyond them, nodes are too busy to respond in time. */
const MAX_IN_FLIGHT = { blobs: 8, bytes: 4 * 2 ** 20 };

/**
 * Reads back every blob of the canonical chain. Asks each member of each subnetwork for its share, verifies the shares
 * against the blob's id, and recovers the blob from the valid ones. Records one `blob.read` for each blob.
 */
export async function readBack(ctx: RunContext): Promise<void> {
  const unread = [...new Set(includedBlobs(ctx.feed))];
  if (unread.length === 0) return;
  const members = await subnetworks(ctx);
  // Read one blob first, to learn the blob size and choose the batch size.
  for (let batch = 1; unread.length > 0; ) {
    const read = await Promise.all(unread.splice(-batch).map((blob) => readBlob(ctx, blob, members)));
    for (const { data } of read) ctx.events.emit("blob.read", data);
    const largest = Math.max(1, ...read.map(({ bytes }) => bytes));
    batch = Math.max(1, Math.min(MAX_IN_FLIGHT.blobs, Math.floor(MAX_IN_FLIGHT.bytes / largest)));
  }
}

/**
 * Reads blobs back during the drive, and records a `blob.sampled` event for each. After each new block it picks a
 * random blob that is at least {@link SETTLED_BLOCKS} deep, so both old and new blobs are read while faults are active.
 */
export async function sampleBlobs(ctx: RunContext): Promise<void> {
  const { clock, driveEnds, events, feed, plan, signal } = ctx;
  const random = ctx.random("samples");
  let height = feed.head().height;
  while (clock.now() < driveEnds) {
    await clock.sleep(plan.consensus.slotMs / 2, signal);
    if (feed.head().height === height) continue;
    height = feed.head().height;
    const settled = includedBlobs(feed, SETTLED_BLOCKS);
    if (settled.length === 0) continue;
    const blob = random.pick(settled);
    const startedAt = clock.now();
    try {
      events.emit("blob.sampled", (await readBlob(ctx, blob, await subnetworks(ctx))).data);
    } catch (thrown) {
      signal.throwIfAborted();
      // No node returned the subnetwork membership. A later sample may still succeed.
      if (!(thrown instanceof CodedError)) throw thrown;
    }
    await clock.sleep((SAMPLED_PART - 1) * (clock.now() - startedAt), signal);
  }
}

/** Returns the blobs in the canonical chain, newest first, skipping the top `depth` blocks. */
function includedBlobs(feed: BlockFeed, depth = 0): BlobId[] {
  const blobs: BlobId[] = [];
  const highest = feed.head().height - depth;
  for (let block: SeenBlock | undefined = feed.head(); block; block = feed.block(block.parent)) {
    if (block.height > highest) continue;
    for (const { blob } of block.messages) if (blob !== null) blobs.push(blob);
  }
  return blobs;
}

/**
 * Returns the members of each subnetwork, as reported by the first running node that answers.
 * @throws CodedError the last node's error
 */
async function subnetworks({ cluster, signal }: RunContext): Promise<readonly (readonly string[])[]> {
  let failure: unknown = new CodedError("NR-NODE-UNREACHABLE", "no running node could list the holders of shares");
  for (const { client } of cluster.running()) {
    try {
      const { assignations } = await client.daMembership(0, { timeoutMs: SHARE_TIMEOUT_MS, signal });
      return Object.keys(assignations)
        .sort((a, b) => Number(a) - Number(b))
        .map((index) => assignations[index] ?? []);
    } catch (thrown) {
      signal.throwIfAborted();
      failure = thrown;
    }
  }
  throw failure;
}

/** Reads a blob from its holders. `bytes` is the total size of their shares. */
async function readBlob(
  ctx: RunContext,
  blob: BlobId,
  members: readonly (readonly string[])[],
): Promise<{ readonly data: EventData<"blob.read">; readonly bytes: number }> {
  const asked = await Promise.all(
    members.flatMap((names, index) => names.map((name) => askHolder(ctx, blob, index, name))),
  );
  const holders = asked.map(({ holder }) => holder);
  const sound = asked.flatMap(({ share }) => (share ? [share] : []));
  // One share of each index is enough, and verifying more takes time.
  const distinct = [...new Map(sound.map((share) => [share.index, share])).values()];
  const bytes = sumBy(sound, ({ column }) => column.length);
  const { recover } = codeOf(ctx);
  try {
    return { data: { blob, ok: true, why: "", data: bytesToHex(blake2b256(recover(distinct))), holders }, bytes };
  } catch (thrown) {
    return { data: { blob, ok: false, why: errorText(thrown), data: null, holders }, bytes };
  }
}

function codeOf({ nodeKind }: RunContext): BlobCode {
  return must(nodeKind.blobCode?.(), `the blob encoding of ${nodeKind.name} nodes`);
}

async function askHolder(
  ctx: RunContext,
  blob: BlobId,
  index: number,
  name: string,
): Promise<{ readonly holder: Holder; readonly share: Share | null }> {
  const { cluster, signal } = ctx;
  const result = (outcome: Holder["outcome"], share: Share | null = null) => ({
    holder: { node: name, share: index, outcome },
    share,
  });
  const node = cluster.node(name);
  if (node.state === "stopped") return result("unreachable");
  try {
    const share = await node.client.share(blob, index, { timeoutMs: SHARE_TIMEOUT_MS, signal });
    if (!share) return result("missing");
    const isSound = share.blob === blob && share.index === index && codeOf(ctx).isSound(share);
    return isSound ? result("good", share) : result("corrupt");
  } catch (thrown) {
    signal.throwIfAborted();
    if (!(thrown instanceof CodedError)) throw thrown;
    return result(thrown.code === "NR-NODE-ANSWER" ? "corrupt" : "unreachable");
  }
}
