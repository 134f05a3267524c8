import { scenario } from "nomos-run";

const CHANNEL = "5e".repeat(32);

/**
 * The node's own command `inscribe` publishes each line of its input. It must refuse a message while its node is down,
 * and publish in order afterwards. This needs real nodes: run it with `--node-bin`.
 */
export default scenario("sequencer")
  // The node lost its command `inscribe` with release 0.3. Master reports no version, but has private notes.
  .needs("real-nodes", "open-notes", { version: "<0.3" })
  .topologyWith((t) => t.validators(1).securityParam(5).activeSlotCoeff(0.5))
  .wallet("payer", { notes: { count: 30, value: 10_000_000 } })
  .service("sequencer", {
    program: { of: "validator-0" },
    args: ["inscribe", "--channel-id", CHANNEL],
    env: ({ nodes, wallet }) => ({ NODE_URL: nodes[0].url, FUNDING_PK: wallet("payer").publicKey }),
    input: true,
    state: ["sequencer.key", "sequencer.checkpoint.json"],
    ready: { log: "Ready." },
    mayExit: true, // it gives up on some errors of its node
  })
  .steps(async ({ nodes: [node], service, expect }) => {
    const sequencer = service("sequencer");
    await node.stop();
    await sequencer.write("lost\n");
    await expect(sequencer).toLog(/try again in a moment|Goodbye/);
    await node.start();
    // The sequencer looks for its node every 5 s, and then needs a new block.
    await expect(node).toBeOnline({ staysFor: "6s" });
    await expect(node).toReachHeight(node.chain().height + 2);
    if (!sequencer.isRunning) await sequencer.start();
    await sequencer.write("one\ntwo\nthree\n");
    const final = async () => (await node.messages(CHANNEL)).filter(({ isFinal }) => isFinal);
    const texts = async () => (await final()).map(({ text }) => (JSON.parse(text) as { text: string }).text);
    await expect(texts, "the final messages").toEqual(["one", "two", "three"], { within: "3m" });
  })
  .build();
