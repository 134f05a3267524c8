import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { run, scenario } from "../../../lib/index.ts";
import { latestRun, nomosRun, readEvents, readReport, scratch } from "../../support/program.ts";

const LOGIN = "Bearer canary-of-the-login";

const result = (resultType: string, ...series: object[]) => ({ data: { resultType, result: series } });
const sample = (ageS = 0) => result("vector", { metric: {}, value: [Date.now() / 1_000 - ageS, "0"] });

/** Starts a server that answers like a query API. The query chooses the answer. */
async function serve(t: TestContext): Promise<string> {
  const server = createServer(({ url = "", headers }, response) => {
    const query = new URL(url, "http://127.0.0.1").searchParams.get("query") ?? "";
    const now = Date.now() / 1_000;
    const answers: Record<string, readonly [status: number, body: object | string]> = {
      "max(up": [400, { errorType: "bad_data", error: "parse error: unclosed left parenthesis" }],
      tenant: [401, "no org id\n"],
      proxy: [403, "<html><body><h1>Access denied</h1></body></html>"],
      native: [200, result("vector", { metric: {}, histogram: [now, { count: "3" }] })],
      private: headers.authorization === LOGIN && headers["x-scope-orgid"] === "a,b" ? [200, sample()] : [401, "who?"],
      echo: [500, `no store knows ${headers.authorization}, nor ${headers.authorization?.split(" ")[1]}`],
      warned: [200, { ...sample(), warnings: ["a store is down"] }],
      marked: [200, { ...sample(), isPartial: true }],
      remarked: [200, { ...sample(), warnings: ["PromQL info: metric might not be a counter"] }],
      old: [200, sample(280)],
      "dips[1m]": [
        200,
        result("matrix", {
          metric: {},
          values: [
            [now - 1, "-3"],
            [now, "0"],
          ],
        }),
      ],
    };
    const [status, body] = answers[query] ?? [200, result("vector")];
    response.writeHead(status).end(typeof body === "string" ? body : JSON.stringify(body));
  });
  t.after(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function ask(t: TestContext, queries: readonly string[], headers = "", flags: readonly string[] = []) {
  const cwd = scratch(t);
  const lines = [
    'import { nodeKind, scenario } from "nomos-run";',
    'const render = () => ({ files: [], program: "/bin/sleep", args: ["600"], env: {} });',
    'const kind = nodeKind({ name: "idle", capabilities: [], render, connect: () => ({}), lacks: async () => null });',
    'export default scenario("asks").topologyWith((t) => t.nodes(1)).withNodeKind(kind).withRunDuration("4s")',
    ...queries.map((query) => `.expectPromql(${JSON.stringify(query)}, "==", 0)`),
    ".build();",
  ];
  writeFileSync(join(cwd, "asks.scenario.ts"), lines.join("\n"));
  const env = { NOMOS_METRICS_QUERY_URL: await serve(t), NOMOS_METRICS_QUERY_HEADERS: headers };
  return { cwd, env, ...(await nomosRun(t, ["asks.scenario.ts", ...flags], { cwd, env })) };
}

test("queries that Prometheus can never answer are refused with its reasons before anything starts", async (t) => {
  const { cwd, code, stderr } = await ask(t, ["max(up", "tenant", "proxy", "native", "fine"]);
  assert.equal(code, 64, stderr);
  assert.match(stderr, /4 problems/);
  assert.match(stderr, /asks\.scenario\.ts:5 .*\n.*max\(up: .*unclosed left parenthesis/);
  assert.match(stderr, /status 401: no org id\n.*NOMOS_METRICS_QUERY_HEADERS/);
  assert.match(stderr, /status 403: Access denied\n/);
  assert.match(stderr, /a native histogram; use histogram_quantile/);
  assert.ok(!existsSync(join(cwd, ".nomos-run")));
});

test("the library refuses a PromQL query with a syntax error", async (t) => {
  const plan = scenario("typo")
    .topologyWith((n) => n.validators(1))
    .withMetricsQueryUrl(await serve(t))
    .expectPromql("max(up", "<", 1)
    .build();
  await assert.rejects(run(plan, { out: scratch(t) }), { code: "NR-PLAN-REFUSED", message: /unclosed left/ });
});

test("maxBlindPercent and olderSamples let the promql check accept incomplete answers and old samples", async (t) => {
  const flags = ["maxBlindPercent=100", "olderSamples=true"].flatMap((set) => [
    "--set",
    `expectations.promql.options.${set}`,
  ]);
  const { cwd, stdout, stderr } = await ask(t, ["warned", "old"], "", flags);
  const judged = readReport(latestRun(cwd)).expectations.find(({ kind }) => kind === "promql");
  assert.equal(judged?.outcome, "passed", stdout + stderr);
});

test("malformed HTTP headers for Prometheus are refused without being printed", async (t) => {
  const { code, stderr } = await ask(t, ["private"], "a=b,canary");
  assert.equal(code, 64);
  assert.match(stderr, /entry 2 of NOMOS_METRICS_QUERY_HEADERS is not a header/);
  assert.doesNotMatch(stderr, /canary/);
});

test("a run logs in to Prometheus, records the problems of each answer, and never stores the credentials", async (t) => {
  const queries = ["private", "echo", "warned", "marked", "remarked", "old", "dips[1m]"];
  const { cwd, env, stdout, stderr } = await ask(t, queries, `Authorization=${LOGIN}, X-Scope-OrgID=a%2Cb`);
  assert.match(stderr, /echo: .*status 500: no store knows \[redacted\]/);
  const folder = latestRun(cwd);
  const answers = readEvents(folder).filter((event) => event.type === "promql.answered");
  const [own, , warned, marked, remarked, old] = queries.map((query) => answers.find((one) => one.query === query));
  assert.deepEqual([own?.values, own?.error, remarked?.error], [{ "{}": 0 }, null, null]);
  assert.equal(warned?.error, "the answer was incomplete: a store is down");
  assert.equal(marked?.error, "the answer was incomplete: the server marked it as partial");
  assert.deepEqual([old?.values, old?.stale], [{}, 1]);
  assert.match(readReport(folder).why, /dips\[1m\] == 0: {} at its lowest was -3/);

  const files = readdirSync(cwd, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  for (const { parentPath, name } of files)
    assert.doesNotMatch(readFileSync(join(parentPath, name), "utf8"), /canary/, name);
  assert.doesNotMatch(stdout + stderr + (await nomosRun(t, ["env"], { cwd, env })).stdout, /canary/);
});
