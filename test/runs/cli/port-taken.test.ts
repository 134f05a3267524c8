import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { latestRun, nomosRun, readEvents, scratch } from "../../support/program.ts";

/**
 * In this scenario, the first node also takes the second node's port. Once the stage `drive` begins, the second node
 * exits with code 1, as most programs do if their port is taken.
 */
const GREEDY = `import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { nodeKind, scenario } from "nomos-run";
const DRIVEN = resolve("driven");
const PROGRAM = \`
import { existsSync } from "node:fs";
import http from "node:http";
import net from "node:net";
const [driven, port, host, other] = process.argv.slice(1);
const serve = (at) => http.createServer((_, answer) => answer.end("here")).on("error", () => process.exit(1)).listen(Number(port), at);
const again = () => setTimeout(taken, 20);
const taken = () => existsSync(driven) ? net.connect(Number(port), host).on("connect", () => serve(host)).on("error", again) : again();
if (other) [host, other].forEach(serve); else taken();
\`;
const next = (host: string) => host.replace(/\\d+$/, (last) => String(Number(last) + 1));
const greedy = nodeKind({
  name: "greedy",
  capabilities: [],
  check() {},
  render: ({ node, bound }) => ({
    files: [],
    program: ${JSON.stringify(process.execPath)},
    args: ["--input-type=module", "-e", PROGRAM, DRIVEN, String(bound.apiPort), bound.host, ...(node.name === "validator-0" ? [next(bound.host)] : [])],
    env: {},
  }),
  connect: (_, transport) => transport,
  async lacks() { return null; },
});
export default scenario("greedy").topologyWith((t) => t.validators(2)).withNodeKind(greedy)
  .withWorkload({ name: "tells", async start() { writeFileSync(DRIVEN, ""); } }).withRunDuration("10s").build();
`;

test("a run names a port that another program has taken, even if the node exits with an ordinary code", async (t) => {
  const cwd = scratch(t);
  writeFileSync(join(cwd, "greedy.scenario.ts"), GREEDY);
  const { code, stdout, stderr } = await nomosRun(t, ["greedy.scenario.ts"], { cwd });
  assert.equal(code, 1, stdout + stderr);
  const ended = readEvents(latestRun(cwd)).find((event) => event.type === "node.ended" && !event.expected);
  assert.ok(ended?.type === "node.ended", stdout + stderr);
  assert.equal(ended.node, "validator-1");
  assert.match(ended.why, /^NR-LOCAL-PORT-TAKEN: exit code 1, and 127\.\d+\.\d+\.\d+:\d+, held by pid \d+ \(/);
});
