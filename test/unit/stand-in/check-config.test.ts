import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { begin } from "../../stand-in/command/begin.ts";
import { REAL_NODE } from "../../support/logos-node.ts";
import { scratch } from "../../support/program.ts";
import recorded from "./recorded/check-config.json" with { type: "json" };
import { deploymentFile, type FileValue, genesisBlock, notesFor, toYaml, userFile, zkKey } from "./support/files.ts";

interface Variant {
  name: string;
  code: number;
  output: string;
  change?: { file: "user" | "deployment"; path: string; value?: unknown; removed?: boolean };
}

interface Files {
  user: FileValue;
  deployment: FileValue;
  args: string[];
}

const note = (value: number) => ({ value, pk: zkKey("note").public });
const withGenesis = (block: FileValue) => (files: Files) => {
  files.deployment.cryptarchia.genesis_block = block;
};
const withArgs = (change: (args: string[]) => string[]) => (files: Files) => {
  files.args = change(files.args);
};

/** The variants that change more than one value. */
const SPECIAL: Record<string, (files: Files) => void> = {
  "as generated": () => {},
  "skeleton with defaults": () => {},
  "no deployment flag": withArgs((args) => args.slice(0, 2)),
  "genesis without notes": withGenesis(genesisBlock([], "test", 1_800_000_000)),
  "genesis note of zero": withGenesis(genesisBlock([note(0)], "test", 1_800_000_000)),
  "genesis 255 notes": withGenesis(genesisBlock(Array(255).fill(note(5)), "test", 1_800_000_000)),
  "genesis chain id of 64 letters": withGenesis(genesisBlock([note(5)], "a".repeat(64), 1_800_000_000)),
  "genesis with a declaration": withGenesis(genesisBlock([note(5)], "test", 1_800_000_000, true)),
  "0.3.1 form: eras": (files) => {
    const { cryptarchia, blend, time } = files.deployment;
    const { genesis_block, ...rest } = cryptarchia;
    files.deployment = { eras: { 0: { blend, cryptarchia: rest, time } }, genesis_block };
  },
  "empty user file": (files) => {
    files.user = "";
  },
  "not YAML": (files) => {
    files.user = "a: [ }";
  },
  "missing file": withArgs((args) => args.map((arg) => arg.replace("user.yaml", "absent.yaml"))),
  "missing deployment": withArgs((args) => args.map((arg) => arg.replace("deployment.yaml", "absent.yaml"))),
  "no arguments": withArgs(() => []),
  "unknown flag": withArgs(() => ["--nope"]),
  "--show-config": withArgs(() => ["user.yaml", "--show-config"]),
};

function applyChange(files: Files, { file, path, value, removed }: NonNullable<Variant["change"]>): void {
  const keys = path.split("/");
  const last = keys.pop() as string;
  let target = files[file];
  for (const key of keys) target = target[key] ??= {};
  if (removed) delete target[last];
  else target[last] = value;
}

/** The thread number differs from run to run. */
const stable = (output: string) => output.replace(/'main' \(\d+\)/, "'main'").trim();

/** The stand-in answers in this process, which is much quicker than starting it for each variant. */
function answerTo(args: string[]): { code: number | null; output: string } {
  if (REAL_NODE === undefined) {
    const end = begin(args, {});
    assert.ok("code" in end);
    return end;
  }
  const { status, stdout, stderr } = spawnSync(REAL_NODE, args, { encoding: "utf8", env: {}, timeout: 60_000 });
  return { code: status, output: stdout + stderr };
}

test("--check-config gives the recorded result for each variant of the configuration", async (t) => {
  const folder = scratch(t);
  const user = userFile("a", { peer: 3000, api: 8080 }, [3001]);
  const deployment = deploymentFile("test", genesisBlock(notesFor(["a"]), "test", 1_800_000_000));
  const paths = { user: join(folder, "user.yaml"), deployment: join(folder, "deployment.yaml") };
  for (const variant of recorded.variants as Variant[]) {
    await t.test(variant.name, () => {
      const files: Files = {
        user: structuredClone(user),
        deployment: structuredClone(deployment),
        args: ["--check-config", paths.user, "--deployment", paths.deployment],
      };
      if (variant.change) applyChange(files, variant.change);
      else SPECIAL[variant.name]?.(files);
      for (const file of ["user", "deployment"] as const) {
        const value = files[file];
        writeFileSync(paths[file], typeof value === "string" ? value : toYaml(value));
      }
      const end = answerTo(files.args);
      assert.equal(end.code, variant.code, end.output);
      assert.equal(stable(end.output), stable(variant.output));
    });
  }
});
