import assert from "node:assert/strict";
import { tmpdir } from "node:os";
import test from "node:test";
import { systemClock } from "../../../../../lib/host/machine/system-clock.ts";
import { Libp2pLink } from "../../../../../lib/nodes/logos/peer/link.ts";
import { dialler } from "../../../../../lib/nodes/logos/peer/quic.ts";
import { listeningPeer } from "../../../../support/quic-peer.ts";

const want = "ab".repeat(32);

test("two test peers download from each other over QUIC, and each prepared response serves one request", async (t) => {
  const listening = listeningPeer(t);
  const link = await Libp2pLink.open(await dialler(tmpdir())(listening.contact), systemClock);
  t.after(() => link.close());
  const other = await listening.link;
  await link.publish("blocks", "0102");
  await link.flush();

  const blocks = ["01", "02".repeat(300_000)];
  await link.prepare({ want, blocks, ending: "end" });
  assert.equal(await link.fateOf(want), "unasked");
  assert.deepEqual(await other.download(want, []), blocks);
  assert.equal(await other.download(want, []), null);
  assert.equal(await link.fateOf(want), "sent");

  await link.prepare({ want, blocks: ["01"], ending: "break" });
  await assert.rejects(other.download(want, []), /the stream ended after 3 of 4 bytes/);
  await link.prepare({ want, blocks: ["01"], ending: "overlong" });
  await assert.rejects(other.download(want, []), /a message has 67108864 bytes/);
});

test("the test peer uses the protocol names that a node announces, whatever its chain is called", async (t) => {
  for (const [blocks, downloads] of [
    [`/logos-blockchain/${want}/cryptarchia`, `/logos-blockchain/${want}/chainsync`],
    ["/logos-blockchain/cryptarchia/0.2.1", "/logos-blockchain/chainsync/0.2.1"],
  ]) {
    const listening = listeningPeer(t, { blocks, downloads });
    const link = await Libp2pLink.open(await dialler(tmpdir())(listening.contact), systemClock);
    t.after(() => link.close());
    await (await listening.link).prepare({ want, blocks: ["01"], ending: "end" });
    assert.deepEqual(await link.download(want, []), ["01"]);
  }
});

test("the test peer quotes a node's protocols if it knows none of them", async (t) => {
  const { contact } = listeningPeer(t, { downloads: "/chain/fetch/2" });
  const opening = Libp2pLink.open(await dialler(tmpdir())(contact), systemClock);
  await assert.rejects(opening, {
    code: "NR-PEER-LINK",
    message: /no known protocol for downloads: \/chain\/fetch\/2/,
  });
});
