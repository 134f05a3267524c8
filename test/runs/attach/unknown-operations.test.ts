import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { it, type TestContext } from "node:test";
import { ZERO_ID } from "../../../lib/model/chain/types.ts";
import { type ForeignBlock, foreignBlock } from "../../support/foreign-chain.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { latestRun, nomosRun, readEvents } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

const SLOT_MS = 500;
const FINAL_AFTER = 3;

/** Starts a node that makes a block of another version in every slot, and returns its URL. */
async function foreignNode(t: TestContext): Promise<string> {
  const start = Date.now() - 10 * SLOT_MS;
  const chain: ForeignBlock[] = [];
  const grow = () => {
    const slots = Math.floor((Date.now() - start) / SLOT_MS);
    while (chain.length < slots) chain.push(foreignBlock(chain.at(-1)?.id ?? ZERO_ID, chain.length + 1));
  };
  const info = () => {
    const { length } = chain;
    return { lib: chain.at(-1 - FINAL_AFTER)?.id, tip: chain.at(-1)?.id, slot: length, height: length, mode: "Online" };
  };
  const network = { listen_addresses: [], n_peers: 0, n_connections: 0, n_pending_connections: 0 };
  const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    grow();
    const body = Buffer.concat(await request.toArray()).toString();
    const answers: Record<string, () => unknown> = {
      "/cryptarchia/info": info,
      "/network/info": () => network,
      "/storage/block": () => chain.find(({ id }) => id === JSON.parse(body))?.json ?? null,
    };
    const answer = answers[request.url ?? ""];
    response.writeHead(answer ? 200 : 404).end(answer ? JSON.stringify(answer()) : "");
  };
  const server = createServer((request, response) => void respond(request, response));
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  t.after(() => {
    server.closeAllConnections();
    server.close();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it("the runner follows foreign nodes whose blocks have unknown operations, and warns once", MAIN_PATH, (t) =>
  undisturbed(t, async (cwd) => {
    writeFileSync(
      join(cwd, "watch.scenario.ts"),
      `import { scenario } from "nomos-run";
export default scenario("watch").topologyWith((t) => t.networkStar().validators(1)).withRunDuration("8s").build();
`,
    );
    const env = { CONSENSUS_SLOT_TIME: String(SLOT_MS / 1_000), CONSENSUS_SECURITY_PARAM: String(FINAL_AFTER) };
    const url = await foreignNode(t);
    const { code, stdout, stderr } = await nomosRun(
      t,
      ["attach", "watch.scenario.ts", "--node", `validator-0=${url}`],
      {
        cwd,
        env,
      },
    );
    assert.equal(code, 0, stdout + stderr);
    const events = readEvents(latestRun(cwd));
    const blocks = events.filter((event) => event.type === "block.seen");
    assert.ok(blocks.length > 10);
    assert.ok(blocks.every(({ txs, messages }) => txs.length === 1 && messages.length === 2));
    const warnings = events.filter(
      (event) => event.type === "warning" && /operations or amounts that .* can't read/.test(event.text),
    );
    assert.equal(warnings.length, 1);
  }),
);
