import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { it, type TestContext } from "node:test";
import { latestRun, nomosRun, readEvents, readReport } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

const K = 1_000;
const PREFIX = "/public/node";
const ROUND_TRIP_MS = 10;
const id = (height: number) => height.toString(16).padStart(64, "0");
const heightOf = (block: string) => Number.parseInt(block, 16);

/** Answers like a node of an old chain with a block in every slot, of which the last 1,000 aren't final. */
function answerTo({ pathname, searchParams }: URL, startMs: number, hasLists: boolean): unknown {
  const tip = Math.floor((Date.now() - startMs) / 1_000);
  const path = pathname.startsWith(PREFIX) ? pathname.slice(PREFIX.length) : "";
  if (path === "/cryptarchia/info") {
    return { cryptarchia_info: { lib: id(tip - K), tip: id(tip), slot: tip, height: tip, state: "Online" } };
  }
  if (path === "/time/info") {
    return { slot_duration_ms: 1_000, genesis_time_unix_ms: startMs, current_slot: tip, current_epoch: 0 };
  }
  if (path === "/network/info") {
    return { listen_addresses: [], peer_id: "p", n_peers: 8, n_connections: 8, n_pending_connections: 0 };
  }
  if (path === "/cryptarchia/headers" && hasLists) {
    const [from, to] = [heightOf(searchParams.get("from") ?? id(tip)), heightOf(searchParams.get("to") ?? id(tip - K))];
    return Array.from({ length: Math.min(512, from - to + 1) }, (_, back) => id(from - back));
  }
  if (!path.startsWith("/cryptarchia/blocks/")) return undefined;
  const slot = heightOf(path.slice(-64));
  const header = { id: id(slot), parent_block: id(slot - 1), slot, proof_of_leadership: { leader_key: id(0) } };
  return { header, transactions: [] };
}

/** Serves that node by TLS below a path, and records which blocks are requested, and how many at a time. */
async function farNode(t: TestContext, cwd: string, hasLists: boolean) {
  const certificate = "req -x509 -newkey ed25519 -nodes -keyout key.pem -out cert.pem -subj /CN=node".split(" ");
  execFileSync("/usr/bin/openssl", [...certificate, "-addext", "subjectAltName=IP:127.0.0.1"], { cwd, stdio: "pipe" });
  const tls = { key: readFileSync(join(cwd, "key.pem")), cert: readFileSync(join(cwd, "cert.pem")) };
  const startMs = Date.now() - 100_000_000;
  const seen = { blocks: [] as string[], open: 0, mostOpen: 0 };
  const server = createServer(tls, ({ url = "" }, response) => {
    const answer = answerTo(new URL(url, "https://node"), startMs, hasLists);
    const send = () => response.writeHead(answer === undefined ? 404 : 200).end(JSON.stringify(answer));
    if (!url.includes("/blocks/")) return void send();
    seen.blocks.push(url);
    seen.mostOpen = Math.max(seen.mostOpen, ++seen.open);
    setTimeout(
      () => {
        seen.open--;
        send();
      },
      hasLists ? ROUND_TRIP_MS : 0,
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return { url: `https://127.0.0.1:${(server.address() as AddressInfo).port}${PREFIX}/`, seen };
}

const SCENARIO = `import { scenario } from "nomos-run";
const far = () => scenario("far").topologyWith((t) => t.networkFull().validators(1).activeSlotCoeff(0.6).securityParam(${K})).withRunDuration("4s");
export default far().build();
export const writing = far().inscriptionsWith((messages) => messages.rate(1)).build();
`;

for (const hasLists of [true, false]) {
  const how = hasLists ? "several at a time" : "one by one if it doesn't list their ids";
  it(`--no-finality reads the recent blocks of a distant node once, ${how}, and doesn't wait for finality`, (t) =>
    undisturbed(t, async (cwd) => {
      writeFileSync(join(cwd, "far.scenario.ts"), SCENARIO);
      const { url, seen } = await farNode(t, cwd, hasLists);
      const attach = (file: string, env: Record<string, string>, ...flags: string[]) =>
        nomosRun(t, ["attach", file, "--node", `validator-0=${url}`, "--node-kind", "logos", ...flags], { cwd, env });

      const { code, stdout, stderr } = await attach(
        "far.scenario.ts",
        { NODE_EXTRA_CA_CERTS: "cert.pem" },
        "--no-finality",
      );
      assert.equal(code, 0, stdout + stderr);
      const events = readEvents(latestRun(cwd));
      assert.ok(events.filter(({ type }) => type === "block.seen").length > K);
      assert.equal(new Set(seen.blocks).size, seen.blocks.length, "no block is fetched twice");
      assert.ok(!hasLists || (seen.mostOpen > 1 && seen.mostOpen <= 8), `${seen.mostOpen} requests at a time`);
      const reserve = events.find((event) => event.type === "stage.started" && event.stage === "reserve");
      assert.ok(reserve?.type === "stage.started" && reserve.deadlineMs > K * 400, "the deadline grows with k");
      const { expectations } = readReport(latestRun(cwd));
      assert.equal(expectations.find(({ expectation }) => expectation === "agreement")?.outcome, "passed");
      assert.equal((await nomosRun(t, ["recheck", "latest"], { cwd })).code, 0);
      if (!hasLists) return;

      const untrusted = await attach("far.scenario.ts", {});
      assert.match(untrusted.stderr, /waits up to .* until its blocks are final\. Add --no-finality/);
      assert.match(
        readReport(latestRun(cwd)).why,
        /validator-0 at https:\S+\/public\/node\/cryptarchia\/info: DEPTH_ZERO_SELF/,
      );
      const writing = await attach("far.scenario.ts#writing", {}, "--watch");
      assert.match(
        writing.stderr,
        /NR-CLI-OPTION: --no-finality doesn't wait for finality, so it can't judge .*: inscriptions/,
      );
    }));
}
