import type { ExpectationKind, OptionsSchema } from "../model/expectation.ts";
import { noOptions } from "../plan/bounds.ts";
import { kindsBy } from "./judging/violations.ts";

/** A built-in expectation. A test checks that `EXPECTATIONS` lists it under its kind. */
export type BuiltInExpectation<Schema extends OptionsSchema> = ExpectationKind<Schema>;

type Own<Schema extends OptionsSchema> = Omit<ExpectationKind<Schema>, "options" | "comes" | "needsChain">;

/** Creates a check that every plan with a chain gets by default. It must judge with `judgeViolations`. */
export function standingCheck(own: Own<typeof noOptions>): ExpectationKind<typeof noOptions>;
export function standingCheck<Schema extends OptionsSchema>(
  own: Own<Schema> & { options: Schema },
): ExpectationKind<Schema>;
export function standingCheck(own: Own<OptionsSchema>): ExpectationKind {
  const results = { kindsOfViolation: kindsBy(), ...own.results };
  const traits = ["judgesEachCase", ...(own.traits ?? [])] as const;
  return { options: noOptions, comes: "always", needsChain: true, ...own, traits, results };
}
