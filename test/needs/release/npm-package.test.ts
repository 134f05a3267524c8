import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  copyFileSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { after, before, describe } from "node:test";
import { UNDER_DENO } from "../../support/deno.ts";
import { THOROUGH } from "../../support/marks.ts";
import { variants } from "../../support/repeats.ts";
import { undisturbed } from "../../support/undisturbed.ts";
import {
  assertLibraryPasses,
  assertSmokePasses,
  command,
  installPacked,
  LIBRARY_RUN,
  nodeOf,
  PINNED,
  REPOSITORY,
  userWith,
} from "./support/installed.ts";

/** A folder with only the package in it, installed by npm from its archive. */
let folder: string;
before(() => {
  folder = realpathSync(mkdtempSync(join(tmpdir(), "nomos-run-npm-")));
  installPacked(folder);
});
after(() => rmSync(folder, { recursive: true, force: true }));

function nomosRun(node: string, ...args: string[]) {
  return command(folder, node, args);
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
      "CHANGELOG.md",
      "LICENSE-APACHE",
      "LICENSE-MIT",
      "README.md",
      "SECURITY.md",
      "assets",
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
      /^types\.mts\(3,14\): error TS2322: Type 'WrittenPlan<object>' is not assignable to type 'string'\.\s*$/,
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
    // The test framework is not installed here, so ignore the errors about its missing types.
    const missing = stdout.split("\n").filter((line) => line !== "" && !/'vitest'|TS7006|TS7031/.test(line));
    assert.deepEqual(missing, []);
  });

  for (const wanted of variants({ usual: [PINNED.oldestOwn, PINNED.newest], thorough: [process.versions.node] })) {
    const node = () => (wanted === process.versions.node ? process.execPath : nodeOf(wanted));

    test(`the npm package can plan, simulate and be imported under Node ${wanted}`, () => {
      const version = nomosRun(node(), "--version");
      assert.deepEqual([version.status, version.stderr], [0, ""]);
      assert.match(version.stdout, new RegExp(`^nomos-run \\d+\\.\\d+\\.\\d+ \\(.+\\) .+ Node ${wanted}\n`));
      const run = nomosRun(node(), "run", "smoke.scenario.ts", "--deployer", "sim");
      assert.equal(run.status, 0, `${run.stdout}${run.stderr}`);
      // Node strips the types of smoke, and esbuild compiles the enum.
      writeFileSync(
        join(folder, "enum.scenario.ts"),
        `import { scenario } from "nomos-run"; import "./smoke.scenario.ts"; enum N { Two = 2 }
export default scenario("enum").topologyWith((t) => t.networkStar().validators(N.Two)).build();`,
      );
      const plan = nomosRun(node(), "plan", "enum.scenario.ts");
      assert.deepEqual([plan.status, plan.stderr], [0, ""]);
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

  // This test must observe the first download of a newer Node, so it comes before the other tests that use the old
  // Node.
  test("on an old Node, the command downloads a newer Node once and replaces its own process with that Node", () => {
    const old = nodeOf(PINNED.oldest);
    const npmCache = join(folder, "empty-npm-cache");
    const offline = { npm_config_offline: "true", npm_config_cache: npmCache };
    const refused = command(folder, old, ["--version"], offline);
    assert.equal(refused.status, 3);
    assert.match(refused.stderr, /^error NR-HOST-NODE: Node 20\.0\.0 is too old, and npm can't fetch node-/m);

    const first = nomosRun(old, "--version");
    assert.equal(first.status, 0, first.stderr);
    assert.match(first.stderr, /^nomos-run: Node 20\.0\.0 is too old, so Node 24\.\S+ is fetched once, into .*\n$/);
    assert.match(first.stdout, / Node 24\./);
    assert.deepEqual(command(folder, old, ["--version"], offline), { ...first, stderr: "" });

    // The command must replace itself with the newer Node: signals would not reach the run through an intermediate
    // process.
    const source = `${readFileSync(join(folder, "smoke.scenario.ts"), "utf8")}console.error(process.ppid);`;
    writeFileSync(join(folder, "it's a child.scenario.ts"), source);
    const plan = nomosRun(old, "plan", "it's a child.scenario.ts");
    assert.deepEqual([plan.status, plan.stderr], [0, `${process.pid}\n`]);
    assert.equal(nomosRun(old, "no-such-command").status, 64);
  });

  for (const version of variants({ usual: [PINNED.oldest], thorough: [PINNED.newest] })) {
    test(`the npm package runs a local network under Node ${version}`, (t) =>
      undisturbed(t, () => assertSmokePasses(folder, nodeOf(version), "--profile", "fast"), folder));
  }

  test("the npm package runs a local network as a library", THOROUGH, (t) =>
    undisturbed(t, () => assertLibraryPasses(folder), folder),
  );

  // Installing from a git URL builds the package again, with all build tools, so test/soak/node-versions.ts does that.
  test("the checkout's package.json, which an install from a git URL uses, matches the npm package's", () => {
    const manifestOf = (root: string) => JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
    const [outer, inner] = [manifestOf(REPOSITORY), manifestOf(join(folder, "node_modules/nomos-run"))];
    const shorten = (value: unknown) => JSON.parse(JSON.stringify(value).replaceAll("dist/npm/package/", ""));
    assert.deepEqual(shorten([outer.bin, outer.exports]), [inner.bin, inner.exports]);
    assert.deepEqual([outer.files, outer.scripts], [["dist/npm/package"], { prepare: "node build.mjs --npm" }]);
    assert.deepEqual(
      [outer.dependencies, outer.optionalDependencies],
      [inner.dependencies, inner.optionalDependencies],
    );
  });

  test("init from the npm package creates a scenario folder and a pipeline, as the executable does", () => {
    const { status, stdout } = nomosRun(process.execPath, "init", "kit", "--ci", "gitlab");
    assert.equal(status, 0);
    assert.match(stdout, /wrote kit\/\.nomos\/node_modules: \d+ files/);
  });

  test("the oldest Node that the package allows is the one that is tested", () => {
    for (const root of [REPOSITORY, join(folder, "node_modules/nomos-run")]) {
      const { engines } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
      assert.equal(`${engines.node}.0.0`, `>=${PINNED.oldest}`);
    }
  });

  test("the library reports the required Node version when run on an older one", () => {
    writeFileSync(join(folder, "old.mjs"), LIBRARY_RUN);
    const library = spawnSync(nodeOf(PINNED.oldest), ["old.mjs"], { cwd: folder, encoding: "utf8" });
    assert.match(library.stderr, /this is Node 20\.0\.0, but nomos-run needs 22\.19 or newer/);
  });

  test("on an old Node, the build refuses to make the executable", () => {
    const old = nodeOf(PINNED.oldest);
    const { status, stderr } = spawnSync(old, ["build.mjs"], {
      cwd: REPOSITORY,
      env: userWith(old, folder),
      encoding: "utf8",
    });
    assert.equal(status, 3);
    assert.match(stderr, /^nomos-run: this is Node 20\.0\.0, but the executable needs 24\.8 or newer\n.*scripts\/run/);
  });
});

describe("the manual's examples with the package", { skip: !existsSync(UNDER_DENO[0]) && "there is no Deno" }, () => {
  const read = (page: string) => readFileSync(join(REPOSITORY, page), "utf8");
  const blocks = (page: string) => [...read(page).matchAll(/^```[jt]s\n(.*?)^```/gms)].map(([, code = ""]) => code);
  /** Runs a line of shell that must succeed, with Deno on the PATH. */
  const sh = (cwd: string, line: string) => {
    const env = {
      ...userWith(UNDER_DENO[0], folder),
      DENO_INSTALL_ROOT: join(folder, "deno"),
      DENO_NO_UPDATE_CHECK: "1",
    };
    const { status, stdout, stderr } = spawnSync("sh", ["-ec", line], { cwd, env, encoding: "utf8", timeout: 600_000 });
    assert.equal(status, 0, stdout + stderr);
    return stdout;
  };

  test("a task from the guides runs under Node, and both that task and a scenario from the guides run under Deno after deno install", (t) => {
    const [install = ""] = /^tar xzf[^`]*/m.exec(read("docs/install.md")) ?? [];
    sh(folder, install.replace("VERSION", "*"));
    return undisturbed(t, async (cwd) => {
      const [tasks = ""] = blocks("docs/tasks.md").map((code) => code.replace(/^export default .*/ms, ""));
      const [scenario = ""] = blocks("docs/step-by-step.md");
      writeFileSync(join(cwd, "a.scenario.ts"), scenario.replace(".steps(", '.setup("salaries").steps('));
      writeFileSync(join(cwd, "nomos.tasks.ts"), tasks);
      const underNode = `${process.execPath} ${folder}/node_modules/nomos-run/cli.js`;
      const underDeno = `${folder}/deno/bin/nomos-run`;
      for (const program of [underNode, underDeno]) {
        assert.match(sh(cwd, `${program} task salaries --force --verbose`), /^salaries: \$ seq/m);
      }
      // Other tests of this file run a local network under Node.
      for (const program of variants({ usual: [underDeno], thorough: [underNode] })) {
        assert.match(sh(cwd, `${program} a.scenario.ts --profile fast`), /^PASSED {2}late-joiner/m);
      }
    });
  });

  test("the library works in Deno.test", () => {
    writeFileSync(join(folder, "deno.test.ts"), blocks("docs/install.md").join(""));
    assert.match(sh(folder, "deno test -A deno.test.ts"), /1 passed/);
  });
});
