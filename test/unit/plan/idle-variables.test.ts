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
  };
  const warnings = on(env, "logos", "nomos");
  assert.deepEqual(namesOf(warnings), ["NOMOS_LOG_DIR", "RUST_LOG", "NOMOS_TESTS_TRACING"]);
  assert.match(warnings[1] ?? "", /^RUST_LOG has no effect\. Use NOMOS_LOG_LEVEL for real nodes/);
});

test("POL_PROOF_DEV_MODE gets a warning unless a plan has logos nodes", () => {
  const env = { POL_PROOF_DEV_MODE: "true" };
  assert.deepEqual(namesOf(on(env, "reference", "nomos")), ["POL_PROOF_DEV_MODE"]);
  assert.deepEqual(on(env, "reference", "logos"), []);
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
