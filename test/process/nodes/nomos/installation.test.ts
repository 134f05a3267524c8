import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import test, { type TestContext } from "node:test";
import { create } from "tar";
import { CodedError } from "../../../../lib/core/errors.ts";
import { findInstallation, type NomosSettings } from "../../../../lib/nodes/nomos/program.ts";
import { SLOW } from "../../../support/marks.ts";
import { scratch } from "../../../support/program.ts";

const STAND_IN = resolve(import.meta.dirname, "../../../stand-in/nomos");
const WHOLE: NomosSettings = {
  validator: join(STAND_IN, "nomos-node"),
  executor: join(STAND_IN, "nomos-executor"),
  circuits: join(STAND_IN, "circuits"),
  kzgFile: undefined,
  bundle: undefined,
  revision: undefined,
  image: undefined,
};

test(
  "findInstallation finds the executor next to the node, as well as the circuits and KZG parameters",
  SLOW,
  async () => {
    const found = await findInstallation({ ...WHOLE, executor: undefined }, {}, new Set(["validator", "executor"]));
    assert.deepEqual(
      [...found.programs.values()].map(({ path }) => path),
      [WHOLE.validator, WHOLE.executor],
    );
    assert.equal(found.kzgFile, join(STAND_IN, "circuits/kzgrs_test_params"));
  },
);

/** Writes a program that reports a node's version, but rejects every configuration. */
function picky(t: TestContext, complaint: string): string {
  const path = join(scratch(t), "nomos-node");
  const script = `#!/bin/sh\n[ "$1" = --version ] && echo nomos-node 0.1.0 && exit\necho '${complaint}' >&2\nexit 1\n`;
  writeFileSync(path, script, { mode: 0o755 });
  return path;
}

/** Creates a bundle with a single file, in a new working directory. */
function bundleOf(t: TestContext, name: string, content: string): string {
  const before = process.cwd();
  t.after(() => process.chdir(before));
  process.chdir(scratch(t));
  mkdirSync("artifacts");
  writeFileSync(join("artifacts", name), content);
  create({ file: "bundle.tar", sync: true }, ["artifacts"]);
  return "bundle.tar";
}

const FAULTS: readonly [what: string, given: (t: TestContext) => Partial<NomosSettings>, code: string, says: RegExp][] =
  [
    ["a missing program", () => ({ validator: "/none/nomos-node" }), "NR-NODE-MISSING", /^\/none\/nomos-node is not/],
    [
      "a program that isn't in the PATH",
      () => ({ validator: undefined }),
      "NR-NODE-MISSING",
      /^nomos-node is neither in the PATH/,
    ],
    [
      "a program that isn't the node",
      () => ({ validator: "/bin/echo" }),
      "NR-NODE-PROGRAM",
      /^\/bin\/echo is not nomos-node/,
    ],
    [
      "a bundle without its meta file",
      (t) => ({ bundle: bundleOf(t, "nomos-node", "") }),
      "NR-TASK-BUNDLE",
      /^bundle.tar is not a bundle: it has no artifacts\/nomos-bundle-meta.env$/,
    ],
    [
      "a bundle of another revision",
      (t) => ({ bundle: bundleOf(t, "nomos-bundle-meta.env", "nomos_node_rev=1111111\n"), revision: "2222222" }),
      "NR-TASK-BUNDLE",
      /^bundle.tar has node revision 1111111, not the requested 2222222$/,
    ],
    ["missing circuits", () => ({ circuits: "/none" }), "NR-NODE-CIRCUITS", /^no circuits found in \/none$/],
    ["missing KZG parameters", () => ({ kzgFile: "/none" }), "NR-NODE-CIRCUITS", /KZG parameters at \/none$/],
    [
      "a program built without the testing feature",
      (t) => ({ validator: picky(t, 'Error: Unrecognized fields in config: ["testing_http"]') }),
      "NR-NODE-PROGRAM",
      /was built without the Cargo feature "testing"$/,
    ],
    [
      "a program with a different configuration format",
      (t) => ({ validator: picky(t, "Error: missing field `api`") }),
      "NR-NODE-VERSION",
      /\(0\.1\.0\) rejects the generated configuration: Error: missing field `api`$/,
    ],
  ];
for (const [what, given, code, says] of FAULTS) {
  test(`findInstallation reports ${what}`, async (t) => {
    await assert.rejects(findInstallation({ ...WHOLE, ...given(t) }, {}, new Set(["validator"])), (error) => {
      assert.ok(error instanceof CodedError);
      assert.equal(error.code, code);
      assert.match(error.message, says);
      return true;
    });
  });
}
