import type { ExpectationKind, OptionsSchema } from "../model/expectation.ts";

/** A built-in expectation. A test checks that `EXPECTATIONS` lists it under its kind. */
export type BuiltInExpectation<Schema extends OptionsSchema> = ExpectationKind<Schema>;
