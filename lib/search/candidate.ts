import type { ResolvedPlan } from "../plan/resolve.ts";
import type { WrittenDocument } from "../plan/written.ts";
import type { Failure } from "./failure.ts";

/** A smaller scenario. `change` stays the same after other changes, so that a round doesn't try it twice. */
export type Candidate = readonly [change: string, document: WrittenDocument];

/** One way to make a scenario smaller. It lists its boldest changes first. */
export type Cut = (document: WrittenDocument, resolved: ResolvedPlan, failure: Failure) => Iterable<Candidate>;
