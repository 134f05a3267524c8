import assert from "node:assert/strict";
import test from "node:test";
import { CodedError } from "../../../lib/core/errors.ts";
import { buildImage } from "../../../lib/host/docker/images/image.ts";
import { kernelCan } from "../../../lib/host/docker/packet-filter/kernel.ts";
import { TOOLS_ENVIRONMENT, toolsFiles } from "../../../lib/host/docker/packet-filter/tools-image.ts";
import { systemClock } from "../../../lib/host/machine/system-clock.ts";
import { takesLessThan, timed } from "../../support/takes-less-than.ts";
import { docker, type Peer, sharedPeers, startPeers, toolsLeft } from "./filter-network.ts";

const peer = ({ address }: Peer) => ({ to: address, cut: false, delayMs: 0, jitterMs: 0 });
const KB = 1_000;
/**
 * Time limit for sending 400 kB without a bandwidth limit. This took 1.6 s on a machine throttled to a third of its CPU
 * time.
 */
const FAST_MS = 4_500;

const borrow = sharedPeers(["a", "b", "c"]);

test("a bandwidth limit for one peer doesn't affect other peers", async (t) => {
  const network = await borrow(t, ["a", "b", "c"]);
  const [a, b, c] = network.peers as [Peer, Peer, Peer];
  const { filters } = network;
  const kernel = await kernelCan(network.engine, { ...network, clock: systemClock });
  if (!kernel.bandwidth) return t.skip(`this kernel can't limit bandwidth: ${kernel.refusals}`);
  const streamsFast = (from: Peer, to: Peer) => takesLessThan(FAST_MS, () => from.stream(to, 400 * KB));
  await streamsFast(a, b);
  await filters.apply(a.container, { incoming: [], outgoing: [{ ...peer(b), bandwidthKbit: 500 }] });
  assert.equal((await filters.inForce(a.container))?.shaped.length, 1);
  const [slow] = await Promise.all([a.stream(b, 400 * KB), streamsFast(a, c)]);
  // The transfer from b to a runs afterwards, because its acknowledgements would otherwise wait behind the slow
  // transfer.
  await streamsFast(b, a);
  t.diagnostic(`400 kB in ${Math.round(slow)} ms at 500 kbit/s`);
  // At this bandwidth, the transfer takes 6.4 s, minus the first burst.
  assert.ok(slow > 5_800 && slow < 30_000, `${slow} ms`);

  await docker("restart", "-t", "1", a.container);
  await a.ready();
  await streamsFast(a, b);
  await filters.apply(a.container, { incoming: [], outgoing: [{ ...peer(b), bandwidthKbit: 2_000 }] });
  const again = await a.stream(b, 400 * KB);
  assert.ok(again > 1_200 && again < slow, `${again} ms`);
  await filters.apply(a.container, { incoming: [], outgoing: [] });
  await streamsFast(a, b);
  assert.equal((await filters.inForce(a.container))?.shaped.length, 0);
  assert.deepEqual(await toolsLeft(network), []);
});

test("the packet filter refuses a bandwidth limit that the kernel or the tools don't support", async (t) => {
  const own = await toolsFiles(systemClock);
  if (!("files" in own)) return t.skip("iptables or tc isn't installed");
  const files = own.files.filter(({ path }) => !path.endsWith("/tc"));
  const recipe = { name: `nomos-run-test-no-tc-${process.pid}`, files, command: ["/bin/sh"], env: TOOLS_ENVIRONMENT };
  const network = await startPeers(t, ["a"], (engine) => buildImage(engine, recipe));
  t.after(() => docker("image", "rm", network.image));
  const [a] = network.peers as [Peer];
  const outgoing = [{ ...peer(a), bandwidthKbit: 1_000 }];
  await assert.rejects(network.filters.apply(a.container, { incoming: [], outgoing }), {
    code: "NR-DOCKER-KERNEL",
    message: /^the kernel at \S+ can't limit bandwidth: .*bandwidth: .*tc: not found/,
  });
});

test("the packet filter delays packets, or reports that the kernel doesn't support it", async (t) => {
  const network = await borrow(t, ["a", "b"]);
  const [a, b] = network.peers as [Peer, Peer];
  const kernel = await kernelCan(network.engine, { ...network, clock: systemClock });
  const apply = () =>
    network.filters.apply(a.container, { incoming: [], outgoing: [{ ...peer(b), delayMs: 200, jitterMs: 20 }] });
  assert.equal(await a.talk(b, 5_000), "echo");
  if (kernel.delay) {
    await apply();
    // The delay itself is 200 ms.
    await takesLessThan(1_000, async () => {
      const took = await timed(async () => assert.equal(await a.talk(b, 5_000), "echo"));
      assert.ok(took >= 199, `${took} ms`);
      return took;
    });
  } else {
    t.diagnostic(kernel.refusals);
    // The kernel's own message shows that tc accepted the command.
    assert.match(kernel.refusals, /delay: Error: Specified qdisc kind is unknown/);
    await assert.rejects(apply, (thrown) => {
      assert.ok(thrown instanceof CodedError);
      assert.equal(thrown.code, "NR-DOCKER-KERNEL");
      assert.match(thrown.message, /^the kernel at \S+ can't delay packets: /);
      return true;
    });
    assert.deepEqual(await network.filters.inForce(a.container), { incoming: [], outgoing: [], shaped: [] });
  }
});
