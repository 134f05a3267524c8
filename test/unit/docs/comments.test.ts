import assert from "node:assert/strict";
import test from "node:test";
import * as v from "valibot";
import { readModule } from "../../../scripts/generate/declarations.ts";
import { optionTable } from "../../../scripts/generate/options.ts";
import { publicDeclarations, withoutComment } from "../../../scripts/generate/public-api.ts";

test("every public function, method and option has a comment", () => {
  const all = publicDeclarations();
  const names = all.flatMap(({ name, members }) => members.map((member) => `${name}.${member.name}`));
  // Spot-check members that the API reference can only find indirectly: through a base class, an options type, a
  // matcher and a function's result.
  for (const name of ["ScenarioBuilder.without", "Flap.period", "ValueChecks.toBe", "DeployedCluster.runId"]) {
    assert.ok(names.includes(name), `the reference lacks ${name}`);
  }
  assert.deepEqual(withoutComment(all), []);
});

test("a missing comment is found, unless callers can't see the member", () => {
  const code = `
    export class Builder {
      /** One comment serves all overloads. */
      rate(n: number): this;
      rate(n: string): this;
      rate(n: unknown): this { return this; }
      // This is no doc comment.
      users(n: number): this { return this; }
      #own = 1;
      protected shared = 2;
    }
    export interface Options {
      /** Belongs to the first option only. */
      readonly from: number;
      readonly to: number;
    }
    export function start(): void {}`;
  const declarations = [...readModule("a.ts", code).declarations.values()];
  assert.deepEqual(withoutComment(declarations), ["a.ts: Builder.users", "a.ts: Options.to", "a.ts: start"]);
  assert.deepEqual(declarations[0]?.members[0]?.signatures, ["rate(n: number): this", "rate(n: string): this"]);
});

test("the reference can't be generated while an option of an expectation has no comment", () => {
  const entries = { atLeast: v.number(), atMost: v.number() };
  assert.throws(() => optionTable("lib/expectations/transaction-throughput.ts", entries), /atMost has no comment/);
});
