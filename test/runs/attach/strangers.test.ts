import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer as createHttp } from "node:http";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { it, type TestContext } from "node:test";
import { freePort } from "../../support/free-port.ts";
import { nomosRun, readReport, scratch } from "../../support/program.ts";
import { variants } from "../../support/repeats.ts";

type Stranger = [what: string, url: string, says: RegExp];

/** Starts a server for the rest of the test and returns its URL. */
async function serve(t: TestContext, server: Server): Promise<string> {
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const open = new Set<Socket>();
  server.on("connection", (socket) => open.add(socket));
  t.after(() => {
    server.close();
    for (const socket of open) socket.destroy();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const raw = (handle: (socket: Socket) => void) =>
  createServer((socket) => {
    socket.on("error", () => undefined);
    handle(socket);
  });

const INFO = { lib: "00".repeat(32), tip: "11".repeat(32), slot: 5, height: 2, mode: "Online" };

it("attach reports within 30 s why no node answers at an address, and records the run", async (t) => {
  const cwd = scratch(t);
  writeFileSync(
    join(cwd, "watch.scenario.ts"),
    `import { scenario } from "nomos-run";
export default scenario("watch").topologyWith((t) => t.networkStar().validators(1)).expectConsensusLiveness().withRunDuration("60s").build();
`,
  );
  // An unrelated web server in another process.
  mkdirSync(join(cwd, "site"));
  const python = spawn("python3", ["-u", "-m", "http.server", "0", "--bind", "127.0.0.1"], {
    cwd: join(cwd, "site"),
    stdio: ["ignore", "pipe", "ignore"],
  });
  t.after(() => python.kill("SIGKILL"));
  const [line] = (await once(createInterface(python.stdout), "line")) as [string];

  // The kernel could give a port that it has just chosen to one of the servers below.
  const closedAt = `http://127.0.0.1:${await freePort()}`;
  const json = (body: unknown) => createHttp((_, answer) => answer.end(JSON.stringify(body)));
  const usual: Stranger[] = [
    ["a web server", /http:\/\/[\d.:]+/.exec(line)?.[0] ?? "", /NR-NODE-STATUS: .*404: .*<!DOCTYPE/],
    [
      "a page for every address",
      await serve(
        t,
        createHttp((_, answer) => answer.end("<html>welcome</html>")),
      ),
      /NR-NODE-ANSWER: .*<html>welcome/,
    ],
    ["JSON of something else", await serve(t, json({ status: "ok" })), /NR-NODE-ANSWER: .*status/],
    [
      "a redirect",
      await serve(
        t,
        createHttp((_, answer) => answer.writeHead(302, { location: "/login" }).end()),
      ),
      /NR-NODE-STATUS: .*302/,
    ],
    [
      "a server with another protocol",
      await serve(
        t,
        raw((socket) => socket.on("data", () => socket.write("-ERR unknown command 'GET'\r\n"))),
      ),
      /NR-NODE-ANSWER: .*doesn't speak HTTP/,
    ],
    [
      "a server that hangs up",
      await serve(
        t,
        raw((socket) => socket.on("data", () => socket.destroy())),
      ),
      /NR-NODE-UNREACHABLE/,
    ],
    [
      "a server that answers byte by byte",
      await serve(
        t,
        createHttp((_, answer) => {
          answer.writeHead(200);
          const drip = setInterval(() => answer.write(" "), 20);
          answer.on("close", () => clearInterval(drip));
        }),
      ),
      /NR-NODE-TIMEOUT/,
    ],
    [
      "an endless answer",
      await serve(
        t,
        createHttp((_, answer) => {
          const flood = Buffer.alloc(1 << 20, "x");
          const pour = () => {
            if (answer.destroyed || answer.closed) return;
            answer.write(flood, () => setImmediate(pour));
          };
          pour();
        }),
      ),
      /NR-NODE-ANSWER: the response exceeds the limit of 67108864 bytes|NR-NODE-TIMEOUT/,
    ],
    ["a closed port", closedAt, /NR-NODE-UNREACHABLE: .*ECONNREFUSED/],
    [
      "a node without blocks",
      await serve(
        t,
        createHttp((request, answer) => answer.end(JSON.stringify(request.url?.includes("info") ? INFO : null))),
      ),
      /NR-ATTACH-CHAIN: .*block 1+ is missing/,
    ],
  ];
  const thorough: Stranger[] = [
    [
      "cut JSON",
      await serve(
        t,
        createHttp((_, answer) => answer.end('{"lib":"00')),
      ),
      /NR-NODE-ANSWER/,
    ],
    [
      "a server that never answers",
      await serve(
        t,
        raw(() => undefined),
      ),
      /NR-NODE-TIMEOUT: .*longer than 5s/,
    ],
    ["an unknown host name", "http://no-such-host.invalid:1", /NR-NODE-UNREACHABLE: .*(ENOTFOUND|EAI_AGAIN)/],
  ];
  const waiting = [...variants({ usual, thorough }).entries()];
  const worker = async () => {
    for (let next = waiting.shift(); next; next = waiting.shift()) {
      const [i, [what, url, says]] = next;
      const began = process.hrtime.bigint();
      const out = join(cwd, `out-${i}`);
      const { code, stdout, stderr } = await nomosRun(
        t,
        ["attach", "watch.scenario.ts", "--node", `validator-0=${url}`, "--out", out, "--reporter", "json"],
        { cwd },
      );
      const tookMs = Number(process.hrtime.bigint() - began) / 1e6;
      assert.equal(code, 3, `${what}: ${stdout}${stderr}`);
      const report = readReport(join(out, "latest"));
      const [error] = report.errors;
      assert.ok(error?.code === "NR-ATTACH-NODE" || error?.code === "NR-ATTACH-CHAIN", what);
      assert.match(`${error.code}: ${error.message}`, says, what);
      assert.equal(report.inventory.created, 0);
      assert.ok(tookMs < 30_000, `${what} took ${tookMs} ms`);
    }
  };
  await Promise.all([worker(), worker(), worker()]);
});
