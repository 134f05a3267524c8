import assert from "node:assert/strict";
import { tmpdir } from "node:os";
import { describe, it } from "node:test";
import { COMMANDS } from "../../../lib/cli/commands.ts";
import { ask } from "../../support/ask.ts";
import { nomosRun } from "../../support/program.ts";

describe("help and version", { concurrency: 4 }, () => {
  const cwd = tmpdir();

  it("--version prints the version and the build", async (t) => {
    const { code, stdout, stderr } = await nomosRun(t, ["--version"], { cwd });
    assert.deepEqual([code, stderr], [0, ""]);
    // The commit, with a plus if there are uncommitted changes, and the digest of the sources.
    assert.match(stdout, /^nomos-run 1\.1\.0 \([0-9a-f]{12}\+?, [0-9a-f]{12}\) \w+-\w+ Node \d+\.\d+\.\d+\n$/);
  });

  it("nomos-run shows help and exits with 64 when no command is given", async (t) => {
    const { code, stdout } = await nomosRun(t, [], { cwd });
    assert.equal(code, 64);
    assert.match(stdout, /^Usage:\n {2}\$ nomos-run <scenario\.ts>/);
  });

  it("the help shows the flags of run under headings, and not their former names", async (t) => {
    const { stdout } = await nomosRun(t, ["run", "--help"], { cwd });
    assert.match(stdout, /^Scenario:\n {2}--seed [^]*^Nodes:\n {2}--backend [^]*^Many runs:\n[^]*^Output:\n/m);
    assert.doesNotMatch(stdout, /--deployer/);
  });

  it("the help of a small command groups its flags like those of run, unless a flag has another meaning there", async (t) => {
    const { stdout } = await nomosRun(t, ["prune", "--help"], { cwd });
    assert.match(stdout, /^Options:\n {2}--keep <n> [^]*^Output:\n {2}--out [^]*^Help:\n/m);
  });

  it("the internal command that starts each node has its own help", async (t) => {
    const { code, stdout } = await nomosRun(t, ["node", "--help"], { cwd });
    assert.equal(code, 0);
    assert.match(stdout, /^Options:\n {2}--config /m);
  });

  it("the help explains ten commands and names all others once, in at most 40 lines that wrap at words", async (t) => {
    const { stdout } = await nomosRun(t, ["--help"], { cwd });
    assert.ok(stdout.split("\n").length <= 40, stdout);
    const [, first = "", more = ""] = /^Commands:\n([^]*)^More commands:\n([^]*)^Options:/m.exec(stdout) ?? [];
    const explained = COMMANDS.filter(({ summary }) => first.replaceAll(/\s+/g, " ").includes(summary));
    assert.equal(explained.length, 10);
    const named = [...more.matchAll(/(?: {2}|, )([a-z-]+)(?=,|$)/gm)].map(([, name = ""]) => name);
    assert.deepEqual(
      [...explained.map(({ name }) => name), ...named].toSorted(),
      COMMANDS.map(({ name }) => name).toSorted(),
    );
    const all = stdout + (await nomosRun(t, ["run", "--help"], { cwd })).stdout;
    // Example commands may exceed the width, because users copy them and a line break would break them.
    for (const line of all.split("\n")) assert.ok(line.length <= 100 || line.startsWith("  nomos-run "), line);
  });

  it("the executable contains the error pages and the demo", async (t) => {
    const args = ["explain", "plan-tx-rate"];
    const { code, stdout } = await nomosRun(t, args, { cwd });
    assert.deepEqual([code, stdout], [0, (await ask(args, { cwd })).stdout]);
    assert.equal((await nomosRun(t, ["demo", "-t", "0", "local"], { cwd })).code, 64);
  });

  for (const command of [
    "run",
    "plan",
    "demo",
    "up",
    "down",
    "attach",
    "ps",
    "clean",
    "logs",
    "recheck",
    "list",
    "diff",
    "env",
    "explain",
    "selftest",
    "task",
    "doctor",
  ]) {
    it(`the help for ${command} includes examples`, async (t) => {
      const { code, stdout } = await nomosRun(t, [command, "--help"], { cwd });
      assert.equal(code, 0);
      assert.match(stdout, new RegExp(`Examples:\n {2}nomos-run ${command === "run" ? "" : command}`));
      assert.equal((await nomosRun(t, ["help", command], { cwd })).stdout, stdout);
    });
  }
});
