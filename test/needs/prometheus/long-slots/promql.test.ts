import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { freePort } from "../../../support/free-port.ts";
import { latestRun, nomosRun, readEvents, readReport, start } from "../../../support/program.ts";
import { undisturbed } from "../../../support/undisturbed.ts";

/** The scenario's setup task waits for the first scrape, which takes Prometheus a few seconds. */
const SCENARIO = `import { scenario, task } from "nomos-run";
const ask = () => fetch(process.env.NOMOS_METRICS_QUERY_URL + "/api/v1/query?query=nomos_run_info").then((answer) => answer.text(), () => "");
const scraped = task("scraped", { description: "Waits", timeout: "3m", run: async (ctx) => { while (!(await ask()).includes("queried")) await ctx.clock.sleep(200); } });
export default scenario("queried").setup(scraped).topologyWith((t) => t.validators(2)).withRunDuration("60s")
  .expectPromql("nomos_run_node_height", "<", 1000, { for: "2s" })
  .benchWith((bench) => bench.samples(1000))
  .withWorkload({ name: "asks", async start({ events, telemetry: { prometheus } }) {
    const [{ labels }] = await prometheus.query("nomos_run_info");
    const [{ value }] = await prometheus.query("6 * 7");
    const refusal = await prometheus.query("sum(").catch(({ message }) => message);
    events.emit("observation", { by: "asks", data: { said: [labels.scenario, value, refusal].join() } });
  } }).build();
`;

test("Prometheus scrapes the run, and answers queries from an expectation and from custom code", (t) =>
  undisturbed(t, async (cwd) => {
    const [own, web] = [await freePort(), await freePort()];
    const job = { job_name: "run", scrape_interval: "1s", static_configs: [{ targets: [`127.0.0.1:${own}`] }] };
    writeFileSync(join(cwd, "prometheus.yml"), JSON.stringify({ scrape_configs: [job] }));
    writeFileSync(join(cwd, "queried.scenario.ts"), SCENARIO);
    const flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", `--web.listen-address=127.0.0.1:${web}`];
    const prometheus = start(t, flags, { cwd, program: ["/usr/bin/prometheus"] });
    const env = { NOMOS_METRICS_QUERY_URL: `http://127.0.0.1:${web}/` };
    const { code, stdout, stderr } = await nomosRun(
      t,
      ["queried.scenario.ts", "--profile", "fast", "--metrics-port", String(own)],
      { cwd, env },
    );
    prometheus.child.kill("SIGKILL");
    await prometheus.finished;
    assert.equal(code, 0, stdout + stderr);
    const metrics = Object.assign({}, ...readReport(latestRun(cwd)).expectations.map((one) => one.figures));
    assert.ok(metrics.nomos_run_node_height > 10 && metrics.infoIdleP50Ms > 0, stdout);
    const observed = readEvents(latestRun(cwd)).find((event) => event.type === "observation");
    assert.match(String(observed?.data["said"]), /^queried,42,Prometheus at \S+ gave no result: .*parse error/);
    const stricter = await nomosRun(
      t,
      ["recheck", "latest", "--json", "--set", "expectations.promql.rules.0.limit=5"],
      { cwd },
    );
    assert.match(
      JSON.parse(stricter.stdout).why,
      /nomos_run_node_height{.*node="validator-\d"} was \d+ at \S+, after \S+ beyond the limit/,
    );
  }));
