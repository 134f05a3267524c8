import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { LanguageServer } from "../../support/language-server.ts";
import { MAIN_PATH } from "../../support/marks.ts";
import { EXECUTABLE, scratch } from "../../support/program.ts";

const REPOSITORY = join(import.meta.dirname, "../../..");
const COMPILER = join(REPOSITORY, `node_modules/@typescript/typescript-${process.platform}-${process.arch}/lib/tsc`);
const DECLARATIONS = ".nomos/node_modules";

/** Runs the executable with an empty PATH unless `env` sets one. */
function nomosRun(cwd: string, args: readonly string[], env: Record<string, string> = {}) {
  const { status, stdout, stderr } = spawnSync(EXECUTABLE, args, {
    cwd,
    env: { HOME: cwd, PATH: "/nowhere", ...env },
    encoding: "utf8",
    timeout: 120_000,
  });
  return { status, stdout, stderr };
}

/** Creates a folder with `init`, outside the checkout and its npm packages. */
function initialised(t: TestContext): string {
  const folder = scratch(t);
  const { status, stdout, stderr } = nomosRun(folder, ["init"]);
  assert.deepEqual([status, stderr], [0, ""]);
  assert.match(
    stdout,
    /^wrote first\.scenario\.ts\nwrote nomos\.config\.ts\nwrote tsconfig\.json\nwrote deno\.json\nwrote \.nomos\/node_modules: \d+ files/,
  );
  return folder;
}

test("init writes a scenario that plan accepts", MAIN_PATH, (t) => {
  const folder = initialised(t);
  assert.deepEqual(readdirSync(folder).toSorted(), [
    ".nomos",
    "deno.json",
    "first.scenario.ts",
    "nomos.config.ts",
    "tsconfig.json",
  ]);
  const { status, stdout } = nomosRun(folder, ["plan", "first.scenario.ts"]);
  assert.equal(status, 0);
  assert.match(stdout, /^first/);
});

test("a compiler finds the types that init wrote, without npm, and reports errors", (t) => {
  const folder = initialised(t);
  const compile = () => spawnSync(COMPILER, ["-p", "."], { cwd: folder, encoding: "utf8", env: { PATH: "/nowhere" } });
  assert.equal(compile().stdout, "");
  writeFileSync(
    join(folder, "wrong.scenario.ts"),
    `import { readFileSync } from "node:fs";
import { scenario } from "nomos-run";
const text: number = readFileSync("x", "utf8");
export default scenario("x").topologyWith((t) => t.networkStar().validators("3")).withRunDuration("90x").build();
await Promise.resolve(text);
`,
  );
  const found = compile().stdout;
  assert.match(found, /wrong\.scenario\.ts\(3,7\): error TS2322: Type 'string' is not assignable to type 'number'/);
  assert.match(found, /wrong\.scenario\.ts\(4,\d+\): error TS2345: Argument of type 'string' is not assignable/);
  assert.match(found, /wrong\.scenario\.ts\(4,\d+\): error TS2345: Argument of type '"90x"' is not assignable/);
  assert.equal(found.trim().split("\n").length, 3);
});

test("an editor shows completions and doc comments in a folder that init wrote", async (t) => {
  const folder = initialised(t);
  const file = join(folder, "first.scenario.ts");
  const source = readFileSync(file, "utf8");
  const editor = new LanguageServer(folder);
  t.after(() => editor.end());
  await editor.open(file, source);
  const offset = source.indexOf(".wallets(") + 1;
  const place = position(source, offset);
  const names = await editor.completions(file, place);
  for (const name of ["wallets", "transactionsWith", "chaosWith", "expectConsensusLiveness", "withRunDuration"]) {
    assert.ok(names.includes(name), `completes ${name}`);
  }
  assert.match(await editor.hover(file, place), /Creates genesis wallets with 100 tokens each/);
});

test("init advises adding only the entries that tsconfig.json lacks", (t) => {
  const folder = scratch(t);
  const advised = () => nomosRun(folder, ["init"]).stdout.match(/"paths"|"typeRoots"/g);
  assert.deepEqual([advised(), advised()], [null, null]);
  writeFileSync(join(folder, "base.json"), readFileSync(join(folder, "tsconfig.json")));
  writeFileSync(join(folder, "tsconfig.json"), '{ "extends": "./base.json", "compilerOptions": { "typeRoots": [] } }');
  assert.deepEqual(advised(), ['"typeRoots"']);
});

test("init overwrites nothing", (t) => {
  const folder = scratch(t);
  writeFileSync(join(folder, "tsconfig.json"), "{}");
  writeFileSync(join(folder, "first.scenario.ts"), "mine");
  const { status, stdout } = nomosRun(folder, ["init"]);
  assert.equal(status, 0);
  assert.match(
    stdout,
    /kept {2}first\.scenario\.ts, which already existed\nwrote nomos\.config\.ts\nkept {2}tsconfig\.json, which already existed\n/,
  );
  assert.match(
    stdout,
    /"paths": \{ "nomos-run": \["\.\/\.nomos\/node_modules\/nomos-run\/lib\/index\.d\.ts"\], "zx": /,
  );
  assert.equal(readFileSync(join(folder, "tsconfig.json"), "utf8"), "{}");
  assert.equal(readFileSync(join(folder, "first.scenario.ts"), "utf8"), "mine");
});

test("the types command refreshes its own declarations and leaves other files alone", (t) => {
  const folder = initialised(t);
  const index = join(folder, DECLARATIONS, "nomos-run/lib/index.d.ts");
  const original = readFileSync(index, "utf8");
  writeFileSync(index, "stale");
  writeFileSync(join(folder, DECLARATIONS, "nomos-run/stray.d.ts"), "");
  appendFileSync(join(folder, DECLARATIONS, ".made-by-nomos-run"), "\nnomos-run/stray.d.ts");
  writeFileSync(join(folder, DECLARATIONS, "nomos-run/mine.d.ts"), "mine");
  assert.equal(nomosRun(folder, ["types"]).status, 0);
  assert.equal(readFileSync(index, "utf8"), original);
  assert.ok(
    !existsSync(join(folder, DECLARATIONS, "nomos-run/stray.d.ts")),
    "a file that an older version wrote is gone",
  );
  assert.equal(readFileSync(join(folder, DECLARATIONS, "nomos-run/mine.d.ts"), "utf8"), "mine");
  assert.deepEqual(readdirSync(join(folder, ".nomos")), [".gitignore", "node_modules"]);

  rmSync(join(folder, DECLARATIONS), { recursive: true });
  mkdirSync(join(folder, DECLARATIONS, "theirs"), { recursive: true });
  const foreign = nomosRun(folder, ["types"]);
  assert.equal(foreign.status, 3);
  assert.match(
    foreign.stderr,
    /NR-HOST-DECLARATIONS: .*node_modules was not made by nomos-run, so it was not replaced/,
  );
  assert.deepEqual(readdirSync(join(folder, DECLARATIONS)), ["theirs"]);

  rmSync(join(folder, ".nomos"), { recursive: true });
  const elsewhere = scratch(t);
  symlinkSync(elsewhere, join(folder, ".nomos"));
  assert.equal(nomosRun(folder, ["init"]).status, 3);
  assert.deepEqual(readdirSync(elsewhere), []);
});

test("init, types and completion refuse arguments that name no usable folder or shell", (t) => {
  const folder = scratch(t);
  writeFileSync(join(folder, "file"), "");
  for (const [args, message] of [
    [["init", "file"], /NR-CLI-VALUE: file is a file/],
    [["init", "file/below"], /NR-CLI-VALUE: file\/below is a file/],
    [["types", "absent"], /NR-CLI-VALUE: there is no folder absent/],
    [["completion", "tcsh"], /NR-CLI-VALUE: there is no completion script for "tcsh"[^]*Available: bash, zsh, fish/],
    [["init", "a", "b"], /NR-CLI-ARGUMENT/],
  ] as const) {
    const { status, stderr } = nomosRun(folder, args);
    assert.equal(status, 64, args.join(" "));
    assert.match(stderr, message);
  }
});

test("check reports errors in the file even without a compiler", MAIN_PATH, (t) => {
  const folder = initialised(t);
  const { status, stderr } = nomosRun(folder, ["check", "first.scenario.ts"]);
  assert.equal(status, 3);
  assert.match(stderr, /NR-HOST-COMPILER: there is no TypeScript compiler to check types with/);
  assert.match(stderr, /npm install typescript/);
  writeFileSync(join(folder, "empty.scenario.ts"), "export const x = 1;");
  assert.match(nomosRun(folder, ["check", "empty.scenario.ts"]).stderr, /NR-HOST-SCENARIO-EXPORT/);
});

test("check finds type errors with a compiler on the PATH or beside the file", (t) => {
  const folder = scratch(t);
  const name = "a.scenario.ts";
  const plan = 'scenario("a").topologyWith((t) => t.networkStar().validators(2)).build()';
  const write = (text: string) => writeFileSync(join(folder, name), `import { scenario } from "nomos-run";\n${text}\n`);
  const onPath = { PATH: join(COMPILER, "..") };
  write(`const n: string = 1;\nn;\nexport default ${plan};`);
  const wrong = nomosRun(folder, ["check", name], onPath);
  assert.equal(wrong.status, 64);
  assert.match(wrong.stdout, /^a\.scenario\.ts\(2,7\): error TS2322: Type 'number' is not assignable to type 'string'/);
  assert.match(wrong.stderr, /NR-CLI-TYPES: a\.scenario\.ts has type errors\n.*tsc found them\./);

  write(`export default ${plan};`);
  const right = nomosRun(folder, ["check", name], onPath);
  assert.deepEqual([right.status, right.stdout], [0, "a.scenario.ts: it has no type errors and exports a plan\n"]);
  assert.deepEqual(
    readdirSync(folder).filter((each) => each !== ".cache"),
    [name],
  );

  const beside = join(folder, `node_modules/@typescript/typescript-${process.platform}-${process.arch}/lib`);
  cpSync(join(COMPILER, ".."), beside, { recursive: true });
  assert.equal(nomosRun(folder, ["check", name]).status, 0);
  assert.equal(nomosRun(folder, ["check", "absent.scenario.ts"]).status, 64);
});

test("bash completes commands, flags and scenario files", (t) => {
  const folder = scratch(t);
  mkdirSync(join(folder, "net"));
  for (const name of ["chaos.scenario.ts", "chapter.txt"]) writeFileSync(join(folder, name), "");
  writeFileSync(join(folder, "completion"), nomosRun(folder, ["completion", "bash"]).stdout);
  const complete = (line: string) => {
    const words = line.split(" ");
    const script = `source ./completion; COMP_WORDS=(${words.map((word) => `'${word}'`).join(" ")}); COMP_CWORD=${words.length - 1}
compopt() { :; }; _nomos_run; printf '%s\\n' "\${COMPREPLY[@]}"`;
    const { stdout, stderr } = spawnSync("bash", ["-c", script], { cwd: folder, encoding: "utf8" });
    assert.equal(stderr, "");
    return stdout.trim().split("\n").toSorted();
  };
  assert.deepEqual(complete("nomos-run rec"), ["recheck"]);
  assert.deepEqual(complete("nomos-run cha"), ["chaos.scenario.ts"]);
  assert.deepEqual(complete("nomos-run plan cha"), ["chaos.scenario.ts"]);
  assert.deepEqual(complete("nomos-run plan --se"), ["--seed", "--set"]);
  assert.deepEqual(complete("nomos-run chaos.scenario.ts --rep"), ["--repeat", "--reporter"]);
  assert.ok(complete("nomos-run n").includes("net"));
});

for (const shell of ["zsh", "fish"]) {
  const there = spawnSync(shell, ["--version"]).status === 0;
  test(`${shell} accepts its completion script`, { skip: there ? false : `${shell} is not installed` }, (t) => {
    const folder = scratch(t);
    const script = join(folder, "_nomos-run");
    writeFileSync(script, nomosRun(folder, ["completion", shell]).stdout);
    const { status, stderr } = spawnSync(shell, ["-n", script], { encoding: "utf8" });
    assert.deepEqual([status, stderr], [0, ""]);
  });
}

function position(source: string, offset: number): { line: number; character: number } {
  const before = source.slice(0, offset).split("\n");
  return { line: before.length - 1, character: before.at(-1)?.length ?? 0 };
}
