import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import test, { after, before, describe } from "node:test";
import { latestRun, readReport, scenario } from "../../support/program.ts";
import { undisturbed } from "../../support/undisturbed.ts";

const REPOSITORY = resolve(import.meta.dirname, "../../..");
/** Node versions on npm: the newest release of the oldest supported line, and one that is too old. */
const NODE_22 = "22.23.3";
const NODE_20 = "20.20.2";

/** A folder with only the package in it, installed by npm from its archive. */
let folder: string;
let node22: string;
let node20: string;
before(() => {
  execFileSync(process.execPath, [join(REPOSITORY, "build.mjs"), "--npm"], { stdio: "pipe" });
  folder = realpathSync(mkdtempSync(join(tmpdir(), "nomos-run-npm-")));
  const npm = (...args: string[]) => execFileSync("npm", args, { cwd: folder, encoding: "utf8", stdio: "pipe" });
  const packed = npm("pack", join(REPOSITORY, "dist/npm/package"), "--silent").trim();
  npm("install", "--no-audit", "--no-fund", `./${packed}`);
  node22 = nodeOf(NODE_22);
  node20 = nodeOf(NODE_20);
});
after(() => rmSync(folder, { recursive: true, force: true }));

/** Returns the path of another Node version, fetched once for this checkout. */
function nodeOf(version: string): string {
  const name = `node-${process.platform}-${process.arch}`;
  const kept = join(REPOSITORY, "dist/.packages", `node-${version}`);
  const node = join(kept, "node_modules", name, "bin/node");
  if (existsSync(node)) return node;
  mkdirSync(kept, { recursive: true });
  execFileSync("npm", ["install", "--ignore-scripts", "--prefix", kept, `${name}@${version}`], { stdio: "pipe" });
  return node;
}

/** Runs the package's command as a shell would, with a given Node. */
function nomosRun(node: string, ...args: string[]) {
  return nomosRunIn(folder, node, ...args);
}

function nomosRunIn(cwd: string, node: string, ...args: string[]) {
  const { status, stdout, stderr } = spawnSync(join(cwd, "node_modules/.bin/nomos-run"), args, {
    cwd,
    env: { HOME: cwd, PATH: `${dirname(node)}:/usr/bin:/bin` },
    encoding: "utf8",
    timeout: 240_000,
  });
  return { status, stdout, stderr };
}

describe("the npm package", () => {
  test("the npm package doesn't include Node, tests or build tools", () => {
    const installed = readdirSync(join(folder, "node_modules")).filter((name) => !name.startsWith("."));
    assert.deepEqual(
      installed.filter((name) => /^(node-|typescript|postject|biome|knip|ox|fast-check)/.test(name)),
      [],
    );
    // esbuild compiles scenario files, and the declarations refer to Node's types.
    for (const name of ["esbuild", "@types"]) assert.ok(installed.includes(name), name);
    assert.deepEqual(readdirSync(join(folder, "node_modules/nomos-run")).toSorted(), [
      "LICENSE-APACHE",
      "LICENSE-MIT",
      "README.md",
      "cli.d.ts",
      "cli.js",
      "dist",
      "docs",
      "lib",
      "package.json",
      "scenarios",
    ]);
  });

  test("the npm package includes type declarations with doc comments", () => {
    writeFileSync(
      join(folder, "types.mts"),
      `import { scenario, type WrittenPlan } from "nomos-run";
export const plan: WrittenPlan = scenario("x").topologyWith((t) => t.networkStar().validators(2)).build();
export const wrong: string = plan;
`,
    );
    const compiler = `node_modules/@typescript/typescript-${process.platform}-${process.arch}/lib/tsc`;
    const options = [
      "--noEmit",
      "--strict",
      "--skipLibCheck",
      "--target",
      "es2024",
      "--module",
      "nodenext",
      "--types",
      "node",
    ];
    const { stdout } = spawnSync(join(REPOSITORY, compiler), [...options, "types.mts"], {
      cwd: folder,
      encoding: "utf8",
    });
    assert.match(
      stdout,
      /^types\.mts\(3,14\): error TS2322: Type 'WrittenPlan' is not assignable to type 'string'\.\s*$/,
    );
  });

  test("the package's types and the examples compile without skipLibCheck", () => {
    copyFileSync(join(REPOSITORY, "examples/vitest/network.test.ts"), join(folder, "network.test.ts"));
    writeFileSync(
      join(folder, "shell.mts"),
      `import { task } from "nomos-run";
export const list = task("list", {
  description: "names of a folder",
  outputs: { names: "names.txt" },
  async run({ $, out, note }) {
    const { stdout, exitCode } = await $({ nothrow: true, timeout: "3s" })\`ls \${["a", "b c"]}\`.quiet();
    for await (const line of $\`ls\`.pipe\`sort\`) note(line.trim());
    await $\`echo \${stdout} \${exitCode} > \${out.names}\`;
  },
});
`,
    );
    const compiler = join(
      REPOSITORY,
      `node_modules/@typescript/typescript-${process.platform}-${process.arch}/lib/tsc`,
    );
    const options = ["--noEmit", "--strict", "--target", "es2024", "--module", "nodenext", "--types", "node"];
    const files = ["--lib", "es2024,esnext.disposable", "shell.mts", "network.test.ts"];
    const { stdout } = spawnSync(compiler, [...options, ...files], { cwd: folder, encoding: "utf8" });
    // The test framework is not installed here, so only its types may be missing.
    const missing = stdout.split("\n").filter((line) => line !== "" && !/'vitest'|TS7006|TS7031/.test(line));
    assert.deepEqual(missing, []);
  });

  for (const line of [22, 24]) {
    const node = () => (line === 22 ? node22 : process.execPath);

    test(`the npm package can plan, simulate and be imported under Node ${line}`, () => {
      const version = nomosRun(node(), "--version");
      assert.deepEqual([version.status, version.stderr], [0, ""]);
      assert.match(version.stdout, new RegExp(`^nomos-run \\d+\\.\\d+\\.\\d+ \\(.+\\) .+ Node ${line}\\.`));
      copyFileSync(scenario("smoke"), join(folder, "smoke.scenario.ts"));
      const plan = nomosRun(node(), "plan", "smoke.scenario.ts");
      assert.deepEqual([plan.status, plan.stderr], [0, ""]);
      const run = nomosRun(node(), "run", "smoke.scenario.ts", "--deployer", "sim");
      assert.equal(run.status, 0, `${run.stdout}${run.stderr}`);
      writeFileSync(
        join(folder, "enum.scenario.ts"),
        `import { scenario } from "nomos-run"; enum N { Two = 2 }
export default scenario("enum").topologyWith((t) => t.networkStar().validators(N.Two)).build();`,
      );
      assert.equal(nomosRun(node(), "plan", "enum.scenario.ts").status, 0);
      writeFileSync(
        join(folder, "library.mjs"),
        `import { scenario, run } from "nomos-run";
const plan = scenario("library").topologyWith((t) => t.networkStar().validators(2)).build();
console.log(plan.document.name, typeof run);`,
      );
      const library = spawnSync(node(), ["library.mjs"], { cwd: folder, encoding: "utf8" });
      assert.deepEqual([library.stdout, library.stderr], ["library function\n", ""]);
    });
  }

  test("the npm package runs a local network under Node 22", (t) =>
    undisturbed(
      t,
      () => {
        copyFileSync(scenario("smoke"), join(folder, "smoke.scenario.ts"));
        const { status, stdout, stderr } = nomosRun(node22, "run", "smoke.scenario.ts", "--profile", "fast");
        assert.equal(status, 0, `${stdout}${stderr}`);
        const { created, removed } = readReport(latestRun(folder)).inventory;
        assert.equal(removed, created);
      },
      folder,
    ));

  test("init from the npm package creates a scenario folder, as the executable does", () => {
    const { status, stdout } = nomosRun(process.execPath, "init", "kit");
    assert.equal(status, 0);
    assert.match(stdout, /wrote kit\/\.nomos\/node_modules: \d+ files/);
  });

  test("the npm package reports the required Node version when run on an older one", () => {
    copyFileSync(scenario("smoke"), join(folder, "smoke.scenario.ts"));
    const command = nomosRun(node20, "smoke.scenario.ts");
    assert.equal(command.status, 3);
    assert.match(command.stderr, /^error NR-HOST-NODE: this is Node 20\.20\.2, but nomos-run needs 22\.19 or newer\n/);
    writeFileSync(join(folder, "old.mjs"), LIBRARY_RUN);
    const library = spawnSync(node20, ["old.mjs"], { cwd: folder, encoding: "utf8" });
    assert.match(library.stderr, /this is Node 20\.20\.2, but nomos-run needs 22\.19 or newer/);
  });
});

/** A user's program that runs a network. */
const LIBRARY_RUN = `import { run, scenario } from "nomos-run";
const plan = scenario("library").topologyWith((t) => t.networkStar().validators(2)).withRunDuration("90s").build();
const { verdict, inventory } = await run(plan, { profile: "fast" });
console.log(verdict, inventory.created - inventory.removed);`;

test("the package works as a command and as a library when installed from a git URL", async (t) => {
  const own = realpathSync(mkdtempSync(join(tmpdir(), "nomos-run-git-")));
  t.after(() => rmSync(own, { recursive: true, force: true }));
  // Use a different Node version from the checkout's, as users might.
  const env = { ...process.env, PATH: `${dirname(node20)}:${process.env.PATH}` };
  const url = `git+file://${REPOSITORY}`;
  execFileSync("npm", ["install", "--no-audit", "--no-fund", url], { cwd: own, env, stdio: "pipe" });
  const installed = readdirSync(join(own, "node_modules")).filter((name) => /^(node-|typescript|@deno)/.test(name));
  assert.deepEqual(installed, []);

  copyFileSync(scenario("smoke"), join(own, "smoke.scenario.ts"));
  const runs = () => {
    const command = nomosRunIn(own, process.execPath, "smoke.scenario.ts", "--profile", "fast");
    assert.equal(command.status, 0, `${command.stdout}${command.stderr}`);
    writeFileSync(join(own, "library.mjs"), LIBRARY_RUN);
    const { stdout, stderr } = spawnSync(process.execPath, ["library.mjs"], { cwd: own, encoding: "utf8" });
    const [verdict, left] = stdout.trimEnd().split(" ");
    assert.equal(verdict, "passed", stderr);
    assert.deepEqual([left, stderr], ["0", ""]);
  };
  await undisturbed(t, runs, own);
});
