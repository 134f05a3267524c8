import type { ExpectationKind, OptionsSchema } from "../model/expectation.ts";
import { noOptions } from "../plan/bounds.ts";
import { kindsBy } from "./violations.ts";

/** A built-in expectation. A test checks that `EXPECTATIONS` lists it under its kind. */
export type BuiltInExpectation<Schema extends OptionsSchema> = ExpectationKind<Schema>;

type WithoutOptions = BuiltInExpectation<typeof noOptions>;

/** Returns a check that every plan with a chain gets. It has no options, and judges with `judgeViolations`. */
export function standingCheck(own: Omit<WithoutOptions, "options" | "comes" | "needsChain">): WithoutOptions {
  const results = { hasKnownFaults: true, kindsOfFinding: kindsBy(), ...own.results } as const;
  return { options: noOptions, comes: "always", needsChain: true, ...own, results };
}
