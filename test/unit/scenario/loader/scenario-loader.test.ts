import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import test, { after, before, describe } from "node:test";
import { CodedError } from "../../../../lib/core/errors.ts";
import { systemClock } from "../../../../lib/host/machine/system-clock.ts";
import * as api from "../../../../lib/index.ts";
import { scenarioCompiler } from "../../../../lib/scenario/loader/compiler.ts";
import { type LoadedScenario, loadScenario } from "../../../../lib/scenario/loader/loader.ts";
import { FEATURES, type Files, IMPORT, planNamed, REFUSALS } from "../../../support/loading-table.ts";

let lab: string;
let cases = 0;
before(() => {
  lab = mkdtempSync(join(tmpdir(), "nomos-run-loader-"));
});
after(() => rmSync(lab, { recursive: true, force: true }));

/** Writes these files into a new folder. */
function write(files: Files): string {
  const folder = join(lab, `case-${cases++}`);
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

function load(folder: string, written = "a.scenario.ts"): Promise<LoadedScenario> {
  return loadScenario({ written, folder, api, cacheFolder: null, clock: systemClock });
}

describe("supported scenario files", () => {
  for (const [feature, files] of Object.entries(FEATURES)) {
    test(`the scenario loader loads a scenario file with ${feature}`, async () => {
      const { plan, name } = await load(write(files));
      assert.equal(plan.document.name, "good");
      assert.equal(name, "default");
    });
  }
});

describe("invalid scenario files", () => {
  for (const [what, { files, written, ...wanted }] of Object.entries(REFUSALS)) {
    test(`the scenario loader rejects a scenario file and explains the problem: ${what}`, async () => {
      const folder = write(files);
      const inFolder = (text: string | undefined) => text?.replaceAll("FOLDER", folder).replaceAll("LAB", lab);
      await assert.rejects(load(folder, written), (error) => {
        assert.ok(error instanceof CodedError, String(error));
        assert.deepEqual(
          { code: error.code, message: error.message, at: error.at, excerpt: error.excerpt, hint: error.hint },
          {
            code: wanted.code,
            message: wanted.message,
            at: inFolder(wanted.at),
            excerpt: wanted.excerpt,
            hint: inFolder(wanted.hint),
          },
        );
        return true;
      });
    });
  }
});

test("a coded error from building a plan is reported with the line in the user's file", async () => {
  const folder = write({
    "a.scenario.ts": `${IMPORT}\n\nexport default scenario("x")\n  .withRunDuration("ninety" as never)\n  .topologyWith((t) => t.networkStar().validators(3))\n  .build();\n`,
  });
  await assert.rejects(load(folder), (error) => {
    assert.ok(error instanceof CodedError);
    assert.notEqual(error.code, "NR-HOST-SCENARIO-THREW");
    assert.match(error.message, new RegExp(`${folder}/a\\.scenario\\.ts:4`));
    return true;
  });
});

test("the scenario loader reports the original line numbers for a compiled file", async () => {
  const folder = write({
    "a.scenario.ts": `${IMPORT}\nenum N {\n  A,\n  B,\n}\nexport default scenario(N[0])\n  .withRunDuration("x" as never)\n  .build();\n`,
  });
  await assert.rejects(load(folder), (error) => {
    assert.ok(error instanceof CodedError);
    assert.match(error.message, new RegExp(`${folder}/a\\.scenario\\.ts:7`));
    return true;
  });
});

test("FILE#NAME selects a named export", async () => {
  const folder = write({
    "a.scenario.ts": `${IMPORT} export default ${planNamed('"one"')}; export const late = ${planNamed('"two"')};`,
  });
  const { plan, name } = await load(folder, "a.scenario.ts#late");
  assert.deepEqual([plan.document.name, name], ["two", "late"]);
});

test("a scenario's digest covers the file and all its imports, wherever they are", async () => {
  const files = {
    "a.scenario.ts": `${IMPORT} import { name } from "./b.ts"; export default ${planNamed("name")};`,
    "b.ts": 'export const name: string = "x";',
  };
  const one = await load(write(files));
  const moved = await load(write(files));
  const changed = await load(write({ ...files, "b.ts": 'export const name: string = "y";' }));
  assert.match(one.digest, /^sha256:[0-9a-f]{64}$/);
  assert.equal(moved.digest, one.digest);
  assert.notEqual(changed.digest, one.digest);
});

test("the scenario loader caches compiled files by path and content, replaces a damaged one, and ignores a read-only cache", () => {
  const folder = join(lab, "cache");
  const compile = (source: string) => scenarioCompiler(folder).compile("/some/a.scenario.ts", source);
  const code = compile("const a: number = 1;");
  const [name = ""] = readdirSync(join(folder, "scenarios"));
  const kept = join(folder, "scenarios", name);
  const whole = readFileSync(kept, "utf8");
  assert.equal(whole.split("\n").slice(1).join("\n"), code);
  for (const damaged of [
    "",
    whole.slice(0, 20),
    whole.replace("= 1", "= 3"),
    whole.replace(/= 1;$/, "= 3;"),
    whole.slice(0, -2),
  ]) {
    writeFileSync(kept, damaged);
    assert.equal(compile("const a: number = 1;"), code);
    assert.equal(readFileSync(kept, "utf8"), whole, "a damaged file is replaced");
  }
  assert.notEqual(compile("const a: number = 2;"), code);
  assert.equal(readdirSync(join(folder, "scenarios")).length, 2);

  const file = join(lab, "file");
  writeFileSync(file, "");
  assert.equal(scenarioCompiler(file).compile("/some/a.scenario.ts", "const a: number = 1;"), code);
});

test("the scenario loader times out if a scenario file takes too long to load", async () => {
  const folder = write({ "a.scenario.ts": "await new Promise(() => {});" });
  const hurried = { now: systemClock.now, sleep: (_: number, signal?: AbortSignal) => systemClock.sleep(200, signal) };
  await assert.rejects(
    loadScenario({ written: "a.scenario.ts", folder, api, cacheFolder: null, clock: hurried }),
    (error) => {
      assert.ok(error instanceof CodedError);
      assert.deepEqual(
        { code: error.code, message: error.message },
        { code: "NR-HOST-SCENARIO-STUCK", message: "loading a.scenario.ts took longer than 60s" },
      );
      return true;
    },
  );
});
