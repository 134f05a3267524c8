/** Plants a marked secret in each way that a user can give one, and looks for the marks in all that nomos-run leaves. */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { gunzipSync } from "node:zlib";
import { readExportedBoot } from "../../../lib/deployers/kubernetes/supervisor/exported-boot.ts";
import { filesIn } from "../../../lib/host/run-folder/written-files.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { latestRun, nomosRun, readReport, scratch } from "../../support/program.ts";

const MARK = /.{0,40}(canary|Zq9|735194).{0,20}/gi;

const env = {
  DB_PASSWORD: "canaryword",
  SHORT_TOKEN: "Zq9",
  CARD_PIN: "735194",
  AWKWARD_SECRET: `canary "1/2+3" $4 it's`,
  ACCOUNT: "canary1Neutral7Name",
  RPC_URL: "https://rpc.invalid/v3/canary2Path7Qx2Vb9LmT4",
  FEED: "https://feed.invalid/new?k=canary3Query7Qx2Vb9Lm",
  DATABASE_URL: "postgres://app:canary%40login@db.invalid/app",
  NOMOS_METRICS_QUERY_HEADERS: `Authorization=Basic ${btoa("me:canaryprometheus")}`,
  DEPLOY_WORD: "canarytask",
  // These secrets are words of every run, which must stay whole.
  ONE_TOKEN: "1",
  FLAG_SECRET: "true",
  VERDICT_SECRET: "passed",
  STAGE_SECRET: "drive",
  MODE: "staging",
};

const NETWORK = `import { scenario } from "nomos-run";
const { env } = process;
export const network = () => scenario("planted").topologyWith((t) => t.validators(1).slotDuration("250ms")).seed("s")
  .nodeEnv({ MODE: env.MODE, A: env.DB_PASSWORD, B: env.SHORT_TOKEN, C: env.ACCOUNT, D: env.RPC_URL, E: env.FILE_SECRET,
    F: env.AWKWARD_SECRET, ONE_TOKEN: env.ONE_TOKEN, H: encodeURIComponent(env.FEED) });
`;

const EVERYTHING = `import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { task } from "nomos-run";
import { network } from "./network.ts";
const { env } = process;
const { password } = new URL(env.DATABASE_URL);
const all = [env.DB_PASSWORD, env.SHORT_TOKEN, env.CARD_PIN, env.AWKWARD_SECRET, env.ACCOUNT, env.RPC_URL, env.FEED,
  env.DATABASE_URL, env.FILE_SECRET, env.NOMOS_METRICS_QUERY_HEADERS, password, decodeURIComponent(password),
  env.RPC_URL.split("/").at(-1), env.FEED.split("=").at(-1)];
const said = [all.join(" "), JSON.stringify(all), all.map(encodeURIComponent).join(" "), btoa("app:" + env.DB_PASSWORD)].join(" ");
console.log(said);
const deploy = task("deploy", {
  description: "deploys",
  options: { word: { summary: "a word", variable: "DEPLOY_WORD", secret: true } },
  async run() {},
});
const teller = {
  name: "teller",
  options: { apiKey: "canary4Option", pin: Number(env.CARD_PIN), word: env.DB_PASSWORD, password: "canarydefault", url: "none" },
  async start(ctx) {
    process.stderr.write(Buffer.from(said + "\\n"));
    ctx.events.emit("observation", { by: "teller", data: { all, word: env.DEPLOY_WORD } });
  },
};
const fails = {
  name: "fails",
  judge: () => ({ outcome: "failed", summary: said, figures: {}, limits: {}, findings: all }),
};
export default network().setup(deploy).withWorkload(teller).withExpectation(fails).withRunDuration("2s")
  .service("indexer", {
    program: "sh",
    args: () => ["-s", "--", "--password", "canaryargument", env.ACCOUNT],
    env: () => ({ PATH: "/usr/bin:/bin", SAID: said, DB_TOKEN: readFileSync("kept.txt", "utf8") }),
    files: { "app.conf": new URL("./app.conf", import.meta.url), "old.log.gz": gzipSync(said) },
    input: 'printf "%s\\\\n" "$SAID $* $DB_TOKEN $(cat app.conf)"; echo as canaryinput; : password=canaryinput; echo started\\n',
    ready: { log: "started" },
  })
  .build();
`;

/** Returns a folder with these files, and a function that runs a command whose results go to the folder's `out`. */
function project(t: TestContext, files: Readonly<Record<string, string>>) {
  const cwd = scratch(t);
  const out = join(cwd, "out");
  mkdirSync(out);
  const all = {
    ".env": "FILE_SECRET=canaryfile\n",
    "nomos.config.ts": 'process.loadEnvFile(".env"); export default {};',
    "network.ts": NETWORK,
    ...files,
  };
  for (const [name, text] of Object.entries(all)) writeFileSync(join(cwd, name), text);
  const run = async (wanted: number, args: readonly string[], changes = {}) => {
    const variables = { ...env, GITHUB_STEP_SUMMARY: join(out, "summary.md"), ...changes };
    const { code, stdout, stderr } = await nomosRun(t, args, { cwd, env: variables });
    assert.equal(code, wanted, stdout + stderr);
    assert.deepEqual(marksIn(Buffer.from(stdout + stderr)), [], args[0]);
    return stdout + stderr;
  };
  const leaks = () =>
    filesIn(cwd)
      .filter((path) => !(path in all) && !/\/latest$|\/images\//.test(path))
      .flatMap((path) => marksIn(readFileSync(join(cwd, path))).map((mark) => `${path}: ${mark}`));
  return { cwd, run, leaks };
}

/** Returns each mark with its surroundings. It looks into gzip and base64 too. */
function marksIn(bytes: Buffer): string[] {
  if (bytes.toString("hex", 0, 3) === "1f8b08") return marksIn(gunzipSync(bytes));
  const text = bytes.toString("latin1");
  const packed = (text.match(/[A-Za-z\d+/]{12,}/g) ?? []).map((one) => Buffer.from(one, "base64"));
  const inside = packed.flatMap((one) =>
    one.toString("hex", 0, 3) === "1f8b08" ? marksIn(one) : (one.toString("latin1").match(/canary.*/g) ?? []),
  );
  return /canary|\bZq9\b|(?<![\w.])735194\b/.test(text) ? [...(text.match(MARK) ?? []), ...inside] : inside;
}

test("no planted secret reaches the run folder, a report or the terminal", MAIN_PATH, async (t) => {
  const { cwd, run, leaks } = project(t, {
    "all.scenario.ts": EVERYTHING,
    "kept.txt": "canarykept",
    "app.conf": "host: db\npassword: canaryconf\n",
  });
  const flags = [
    ...["--node-env", "FLAG_PASSWORD=canaryflag", "--node-env", "HOOK=https://hook.invalid/canary5Flag7Qx2Vb9Lm"],
    ...["--set", "workloads.teller.options.url=https://set.invalid/canary6Set7Qx2Vb9LmT4"],
  ];
  const matrix = ["--matrix", "workloads.teller.options.password=canaryfirst,canaryother"];
  const reporters = ["junit=out/junit.xml", "json=out/events.json", "github"].flatMap((one) => ["--reporter", one]);
  assert.match(await run(0, ["plan", "all.scenario.ts", ...flags]), /MODE=staging/);
  await run(64, ["plan", "all.scenario.ts", "--set", `consensus.k=${env.ACCOUNT}`]);
  await run(1, ["run", "all.scenario.ts", "--jobs", "2", ...flags, ...matrix, ...reporters]);
  assert.match(readFileSync(join(latestRun(cwd), "logs/indexer.log"), "utf8"), /^\[secret:DB_PASSWORD\] /);
  await run(0, ["export", "latest", "--csv"]);
  assert.deepEqual(leaks(), []);

  const { expectations } = readReport(latestRun(cwd));
  assert.deepEqual(
    expectations.filter(({ outcome }) => outcome === "failed").map(({ expectation }) => expectation),
    ["fails"],
  );
  const given = { FLAG_PASSWORD: "canaryflag", HOOK: "https://hook.invalid/canary5Flag7Qx2Vb9Lm" };
  assert.match(await run(64, ["replay", "latest"], given), /needs the variables API_KEY, PASSWORD\w*, URL_SECRET,/);
});

test("a replay takes each secret from its variable again, or names the variable", async (t) => {
  const source = `import { network } from "./network.ts";
export default network().steps(async ({ nodes, expect }) => {
  console.log("length", process.env.LATE_TOKEN?.length);
  await expect(nodes).toReachHeight(3);
}).build();`;
  const { cwd, run, leaks } = project(t, { "late.scenario.ts": source });
  const late = { LATE_TOKEN: "canarylate" };
  await run(0, ["run", "late.scenario.ts", "--backend", "sim"], late);
  const first = readReport(latestRun(cwd));
  const file = { FILE_SECRET: "canaryfile" };
  assert.match(await run(64, ["replay", "latest"], file), /needs the variable LATE_TOKEN,/);
  assert.match(await run(64, ["replay", "latest"], { ...file, ...late, ACCOUNT: "" }), /needs the variable ACCOUNT,/);
  assert.match(await run(0, ["replay", "latest"], { ...file, ...late }), /length 10/);
  assert.equal(readReport(latestRun(cwd)).planDigest, first.planDigest);
  assert.deepEqual(JSON.parse(await run(0, ["recheck", "latest", "--json"])).changed, []);
  assert.deepEqual(leaks(), []);
});

test("no planted secret reaches a finding, a bundle or an export", async (t) => {
  const head = 'import { network } from "./network.ts";\n';
  const { cwd, run, leaks } = project(t, {
    "plain.scenario.ts": `${head}export default network().withRunDuration("20s").build();`,
    "fails.scenario.ts": `${head}const judge = () => ({ outcome: "failed", summary: "as " + process.env.DB_PASSWORD, figures: {}, limits: {}, findings: [] });
export default network().withExpectation({ name: "fails", judge }).withRunDuration("20s").build();`,
    "written.scenario.ts": `${head}const apiToken = "canarywritten";\nexport default network().withRunDuration("20s").build();`,
    "patched.scenario.ts": `${head}export default network().withRunDuration("20s")
  .topologyWith((t) => t.nodeConfigPatch(0, { peers: { links: { [process.env.ACCOUNT]: {} } } })).build();`,
  });
  const search = ["--backend", "sim", "--trials", "1", "--jobs", "1", "--shrink-budget", "0s"];
  await run(1, ["explore", "fails.scenario.ts", ...search]);
  const [finding = ""] = filesIn(cwd).filter((path) => /^fails\.failures\/[^/]*\.scenario\.ts$/.test(path));
  assert.match(await run(0, ["plan", finding]), /H=\[secret:FEED:url\]/);
  assert.match(await run(64, ["plan", finding], { FEED: "" }), /needs the variable FEED/);

  await run(0, ["bundle", "plain.scenario.ts"]);
  assert.match(await run(64, ["bundle", "written.scenario.ts"]), /secret in written\.scenario\.ts:2/);
  assert.match(await run(64, ["bundle", "plain.scenario.ts", "--asset", ".env", "--to", "b.scenario.tgz"]), /\.env:1/);

  assert.match(await run(64, ["export", "patched.scenario.ts", "--k8s", "none"]), /secrets of ACCOUNT/);
  await run(0, ["export", "plain.scenario.ts", "--compose", "compose"]);
  assert.match(readFileSync(join(cwd, "compose/docker-compose.yml"), "utf8"), /"MODE=staging"[^]*"A=\$\{A:\?/);
  const image = { NOMOS_RUN_IMAGE: "registry.invalid/nomos-run:1" };
  assert.match(await run(0, ["export", "plain.scenario.ts", "--k8s", "k8s"], image), /--from-literal=A="\$A"/);
  assert.deepEqual(leaks(), []);

  // The supervisor of an exported node passes on the variables that its pod takes from the user's Secret.
  const manifest = readFileSync(join(cwd, "k8s/network.yaml"), "utf8");
  const mounted = scratch(t);
  for (const [, name = "", data = ""] of manifest.matchAll(/^ +"?((?:shared|own)\.0)"?: "(.*)"$/gm))
    writeFileSync(join(mounted, name), Buffer.from(data, "base64"));
  const [, variable = ""] =
    /name: "(\w+)"\s+valueFrom:\s+secretKeyRef:\s+name: "nomos-node-env"\s+key: "A"/.exec(manifest) ?? [];
  const boot = readExportedBoot(mounted, "r", { R_VALIDATOR_0_SERVICE_HOST: "10.0.0.1", [variable]: "given" });
  assert.deepEqual([boot?.launch.env["A"], boot?.launch.env["MODE"]], ["given", "staging"]);
});
