import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { readFile } from "node:fs/promises";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { must } from "../../../lib/core/errors.ts";
import { scenarioError, uncaughtError } from "../../../lib/runner/own-error-text.ts";
import { watchOwnWork } from "../../../lib/runner/own-work.ts";

const thrownIn = (...files: string[]) =>
  Object.assign(new Error("no good"), {
    stack: ["Error: no good", ...files.map((file) => `    at f (${file}:3:1)`)].join("\n"),
  });
const OURS = new URL("../../../lib/runner/conduct.ts", import.meta.url).href;

test("an error is attributed to the scenario if its code threw it, or called a package that did", () => {
  const own = scenarioError(thrownIn("/a/node_modules/b/c.js", "/a/own.scenario.ts", OURS));
  assert.equal(must(own, "the error").code, "NR-RUN-OWN-CODE");
  assert.match(own?.message ?? "", /no good \(\/a\/own\.scenario\.ts:3\)$/);
  assert.equal(scenarioError("a text")?.code, "NR-RUN-OWN-CODE");
  assert.equal(scenarioError(thrownIn(OURS, "/a/own.scenario.ts")), undefined);
});

test("an uncaught error is called a bug of nomos-run only if its stack shows that", async () => {
  const missing: unknown = await readFile("/no/such/file").catch((thrown: unknown) => thrown);
  for (const thrown of ["a text", undefined, missing, thrownIn("node:fs"), thrownIn(OURS, "/a/own.scenario.ts")]) {
    assert.equal(uncaughtError(thrown).code, "NR-RUN-OWN-CODE");
  }
  assert.equal(uncaughtError(thrownIn("node:fs", OURS)).code, "NR-CORE-INTERNAL");
});

test("a timer of the user's code counts as pending until it fires or is cleared", async (t) => {
  const own = new AsyncLocalStorage<boolean>();
  const work = watchOwnWork(() => own.getStore() === true);
  t.after(() => work.stop());
  const other = sleep(1);
  assert.equal(work.isUnderWay(), false);
  const fired = own.run(true, () => sleep(1));
  assert.equal(work.isUnderWay(), true);
  await Promise.all([other, fired]);
  await sleep(1);
  assert.equal(work.isUnderWay(), false);
  const timer = own.run(true, () => setInterval(() => undefined, 1));
  await sleep(5);
  assert.equal(work.isUnderWay(), true);
  clearInterval(timer);
  assert.equal(work.isUnderWay(), false);
});
