import { nodeKind, scenario } from "nomos-run";

/** Sends its name to every other node ten times a second. Over HTTP, it reports the ms since it heard from each. */
const SCRIPT = `
const net = require("node:net");
const [own, ...others] = JSON.parse(process.argv[1]);
const heard = {};
net.createServer((peer) => peer.on("error", () => {}).on("data", (names) => {
  heard[String(names).split(";")[0]] = performance.now();
})).listen(own.peerPort, own.host);
const dial = (other) => {
  const peer = net.connect(other.peerPort, other.host).on("error", () => {});
  const timer = setInterval(() => peer.write(own.name + ";"), 100);
  peer.resume().on("close", () => (clearInterval(timer), setTimeout(dial, 100, other)));
};
others.forEach(dial);
require("node:http").createServer((_, response) => {
  response.end(others.filter(({ name }) => !(performance.now() - heard[name] < 1000)).map(({ name }) => name).join());
}).listen(own.apiPort, own.host);
`;

const greeter = nodeKind({
  name: "greeter",
  capabilities: ["link.partition", "link.delay"],
  render: ({ bound, binding }) => ({
    files: [],
    env: {},
    program: process.env["TEST_NODE"] ?? "",
    args: ["-e", SCRIPT, JSON.stringify([bound, ...binding.nodes.filter(({ name }) => name !== bound.name)])],
  }),
  connect: (_, transport) => async () =>
    (await transport.request({ server: "api", method: "GET", path: "/", timeoutMs: 1_000 })).text,
  lacks: async (unheard) => (await unheard()) || null,
});

export default scenario("custom-links")
  .topologyWith((t) => t.nodes(3))
  .withNodeKind(greeter)
  .allowFaults("partition", "delay")
  .steps(async ({ faults, expect, ctx }) => {
    const unheard = () => Promise.all(ctx.cluster.running().map((node) => greeter.client(node)()));
    await faults.partition({ targets: "validator-1" }, () =>
      expect(unheard).toEqual(["validator-1", "validator-0,validator-2", "validator-1"]),
    );
    await faults.delay({ delay: "200ms", for: "3s" });
  })
  .build();
