import { scenario } from "nomos-run";

/**
 * Reads input lines that each give a time limit and a node. For each line, it queries the node and logs whether the
 * answer came in time.
 */
const SCRIPT = `
require("node:readline").createInterface({ input: process.stdin }).on("line", async (line) => {
  const [ms, name] = line.split(" ");
  const url = process.env[name] + "/cryptarchia/info";
  const answer = await fetch(url, { signal: AbortSignal.timeout(Number(ms)) }).catch(() => null);
  console.log(line, answer ? "answered" : "silent");
});
console.log("ready");
`;

export default scenario("service-links")
  .topologyWith((t) => t.validators(2))
  .service("asker", {
    program: "node",
    args: ["-e", SCRIPT],
    env: ({ node }) => ({ FIRST: node("validator-0").url, SECOND: node("validator-1").url }),
    input: true,
    ready: { log: "ready" },
  })
  .allowFaults("partition", "loss")
  .steps(async ({ service, faults, expect }) => {
    const asker = service("asker");
    const ask = async (line: string, outcome: string) => {
      await asker.write(`${outcome === "silent" ? 1_000 : 15_000} ${line}\n`);
      await expect(asker).toLog(`${line} ${outcome}`);
    };
    await ask("FIRST before", "answered");
    await faults.loss({ loss: 1, links: [[asker, "validator-0"]] }, async () => {
      await ask("FIRST over the cut link", "silent");
      await ask("SECOND beside the cut link", "answered");
    });
    await faults.partition({ targets: asker }, () => ask("SECOND in the partition", "silent"));
    await ask("FIRST after", "answered");
  })
  .build();
