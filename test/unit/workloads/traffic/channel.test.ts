import assert from "node:assert/strict";
import test from "node:test";
import { encodeBlob } from "../../../../lib/model/chain/blob.ts";
import { ZERO_ID } from "../../../../lib/model/chain/types.ts";
import { blobMessageId } from "../../../../lib/model/chain/wallet.ts";
import type { SeenBlock } from "../../../../lib/model/feed.ts";
import { Channel, channelIdOf, type Message } from "../../../../lib/workloads/traffic/data-availability/channel.ts";

const ID = channelIdOf("data-availability", 0);
const LAYOUT = { shares: 5, needed: 3 };
const data = (n: number) => Uint8Array.from({ length: 31 }, (_, i) => n + i);

const STRANGER = "5".repeat(64);

const blockOf = (height: number, ids: readonly string[]): SeenBlock => ({
  id: `b${height}`,
  parent: "",
  height,
  slot: height,
  txs: [],
  messages: ids.map((id) => ({ channel: ID, id, blob: null })),
});
const idOf = (message: Message | undefined) => message?.id ?? "unknown";

/** Returns a channel with an inscription and `blobs` blobs, none of them in the chain. */
function channel(blobs: number, layout: typeof LAYOUT | null = LAYOUT): { channel: Channel; row: Message[] } {
  const made = new Channel(ID, 4, layout, 10);
  const row = [made.append({ type: "inscription", inscription: new Uint8Array([1]) }, 0)];
  for (let n = 0; n < blobs; n++) row.push(made.append({ type: "blob", n, data: data(n) }, 0));
  return { channel: made, row };
}

test("channel ids have the same format as in the Rust framework", () => {
  assert.equal(ID, `${Buffer.from("chn_wrkd").toString("hex")}${"0".repeat(48)}`);
  assert.equal(channelIdOf("data-availability", 258), `${Buffer.from("chn_wrkd").toString("hex")}${"0".repeat(45)}102`);
  assert.notEqual(channelIdOf("more-blobs", 0), ID);
});

test("each channel message refers to the previous one, and its id is computed in advance", () => {
  const { row } = channel(2);
  assert.equal(row[0]?.parent, ZERO_ID);
  assert.equal(row[1]?.parent, idOf(row[0]));
  const { blob } = encodeBlob(data(1), LAYOUT.shares, LAYOUT.needed);
  assert.equal(idOf(row[2]), blobMessageId({ channel: ID, parent: idOf(row[1]), blob, size: 31 }));
});

test("a channel sends no more messages than its window allows", () => {
  const { channel: made, row } = channel(3);
  assert.equal(made.hasRoom(), false);
  made.follow({ removed: [], added: [blockOf(1, [idOf(row[0])])] });
  assert.equal(made.hasRoom(), true);
  assert.deepEqual(made.underWay(), row.slice(1));
});

test("without predictable ids, a channel sends one message at a time and reads its id from the chain", () => {
  const { channel: made } = channel(0, null);
  assert.equal(made.hasRoom(), false);
  made.follow({ removed: [], added: [blockOf(1, ["first"])] });
  assert.equal(made.hasRoom(), true);
  const blob = made.append({ type: "blob", n: 0, data: data(0) }, 0);
  assert.equal(blob.parent, "first");
  assert.equal(blob.id, null);
  assert.equal(made.hasRoom(), false);
  made.follow({ removed: [], added: [blockOf(2, ["second"])] });
  assert.equal(blob.id, "second");
  assert.equal(made.append({ type: "blob", n: 1, data: data(1) }, 0).parent, "second");
});

test("channel messages removed from the chain are sent again in order, with the same ids", () => {
  const { channel: made, row } = channel(2);
  const ids = row.map(idOf);
  made.follow({ removed: [], added: [blockOf(1, ids.slice(0, 1)), blockOf(2, ids.slice(1))] });
  assert.deepEqual(made.underWay(), []);
  made.follow({ removed: [blockOf(2, ids.slice(1))], added: [blockOf(2, ids.slice(1, 2)), blockOf(3, [])] });
  assert.deepEqual(made.underWay().map(idOf), ids.slice(2));
});

test("a channel continues after an unexpected message from someone else", () => {
  const { channel: made, row } = channel(2);
  for (const message of row) message.sentAt = 1;
  made.follow({ removed: [], added: [blockOf(1, [idOf(row[0]), STRANGER])] });
  assert.deepEqual(made.underWay(), row.slice(2));
  assert.equal(row[2]?.parent, STRANGER);
  assert.equal(row[2]?.sentAt, null, "its transaction names the wrong parent and must be replaced");
});

test("a channel message that is included without being acknowledged is reported once", () => {
  const { channel: made, row } = channel(1);
  (row[0] as Message).sentAt = 1;
  made.follow({ removed: [], added: [blockOf(1, row.map(idOf))] });
  assert.deepEqual(made.takeUnanswered(), row.slice(1));
  assert.deepEqual(made.takeUnanswered(), []);
});

test("a channel catches up from the block feed after missing some blocks", () => {
  const { channel: made, row } = channel(2);
  const blocks = [blockOf(2, row.slice(1).map(idOf)), { ...blockOf(1, [idOf(row[0])]), parent: "genesis" }];
  const [tip, first] = blocks as [SeenBlock, SeenBlock];
  const feed = {
    head: () => ({ ...tip, parent: first.id }),
    block: (id: string) => (id === first.id ? first : undefined),
    isCanonical: () => true,
    leaderOf: () => null,
    subscribe: () => () => undefined,
    txDepth: () => undefined,
    messageDepth: () => undefined,
    views: () => [],
  };
  made.resync(feed);
  assert.deepEqual(made.underWay(), []);
});

test("a channel drops the data of messages that no reorganisation can reach", () => {
  const made = new Channel(ID, 1, LAYOUT, 2);
  const row = [made.append({ type: "inscription", inscription: new Uint8Array([1]) }, 0)];
  for (let height = 1; height <= 10; height++) {
    made.follow({ removed: [], added: [blockOf(height, [idOf(row.at(-1))])] });
    row.push(made.append({ type: "blob", n: height, data: data(height) }, 0));
  }
  assert.deepEqual(
    row.map(({ content }) => content.type === "buried"),
    row.map((_, index) => index < 7),
  );
});

test("without predictable ids, a channel message counts as unsent once a reorganisation drops its block", () => {
  const { channel: made, row } = channel(2, null);
  const blocks = [blockOf(1, [idOf(row[0])]), blockOf(2, ["a".repeat(64)]), blockOf(3, ["b".repeat(64)])];
  made.follow({ removed: [], added: blocks });
  for (const message of row) message.sentAt = 2;
  made.follow({ removed: blocks.slice(1), added: [blockOf(2, []), blockOf(3, [])] });
  assert.deepEqual(
    made.underWay().map(({ n, sentAt }) => [n, sentAt]),
    [
      [1, null],
      [2, null],
    ],
  );
});

test("a channel message resent with new data remembers its earlier versions, and is reported if one is included", () => {
  const { channel: made, row } = channel(1, null);
  const [opening, blob] = row;
  assert.ok(opening && blob);
  const first = idOf(opening);
  made.renew(opening, data(9));
  assert.notEqual(idOf(opening), first);
  made.renew(blob, data(7));
  assert.deepEqual([blob.content, blob.earlier], [{ type: "blob", n: 0, data: data(7) }, [data(0)]]);
  opening.sentAt = 1;
  made.follow({ removed: [], added: [blockOf(1, [first])] });
  blob.sentAt = 1;
  blob.recorded.add("new");
  made.follow({ removed: [], added: [{ ...blockOf(2, []), messages: [{ channel: ID, id: STRANGER, blob: "old" }] }] });
  assert.deepEqual(made.takeUnanswered(), [blob]);
});
