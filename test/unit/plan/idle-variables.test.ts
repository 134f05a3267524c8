import assert from "node:assert/strict";
import test from "node:test";
import { idleVariables } from "../../../lib/plan/idle-variables.ts";

const on = (env: Record<string, string>, ...kinds: string[]) =>
  idleVariables(
    env,
    kinds.map((nodeKind) => ({ nodeKind, setup: [] })),
  );
const namesOf = (warnings: readonly string[]) => warnings.map((text) => text.split(" ")[0]);

test("a variable of the Rust framework without effect gets one warning that names its replacement", () => {
  const env = {
    RUST_LOG: "info",
    NOMOS_LOG_DIR: "logs",
    LOGOS_BLOCKCHAIN_LOG_DIR: "logs",
    NOMOS_TESTS_TRACING: "true",
    POL_PROOF_DEV_MODE: "true",
  };
  const warnings = on(env, "logos", "nomos");
  assert.deepEqual(namesOf(warnings), ["NOMOS_LOG_DIR", "RUST_LOG", "NOMOS_TESTS_TRACING", "POL_PROOF_DEV_MODE"]);
  assert.match(warnings[1] ?? "", /^RUST_LOG has no effect\. Use NOMOS_LOG_LEVEL for real nodes/);
});

test("environment variables that are off, or that other programs use too, get no warning", () => {
  assert.deepEqual(
    on({ RUST_LOG: "", NOMOS_TESTS_TRACING: "false", VERSION: "1", GITHUB_TOKEN: "x" }, "reference"),
    [],
  );
});

test("a variable for real nodes gets a warning only if no plan has nodes that read it", () => {
  const env = { LOGOS_BLOCKCHAIN_LOG_LEVEL: "debug", NOMOS_KZGRS_PARAMS_PATH: "params" };
  assert.deepEqual(namesOf(on(env, "reference")), Object.keys(env));
  assert.deepEqual(namesOf(on(env, "reference", "logos")), ["NOMOS_KZGRS_PARAMS_PATH"]);
  assert.deepEqual(on(env, "reference", "nomos"), []);
});
