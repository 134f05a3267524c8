import { Forgetting, type Traced } from "../evidence/folds/traces.ts";
import type { TxLife } from "../evidence/folds/transactions.ts";
import type { Window } from "../evidence/folds/window.ts";
import type { EventOf } from "../model/events.ts";
import type { Evidence } from "../model/expectation.ts";
import type { Finding } from "../model/verdict.ts";

/** The traces of a run, and what is needed to read them. */
export interface Tracing {
  readonly evidence: Evidence;
  readonly window: Window;
  readonly rules: EventOf<"mempool.rules">;
  readonly traced: readonly Traced[];
  readonly forgetting: Forgetting;
  readonly accepted: readonly TxLife[];
}

/** A broken rule, and the transactions that were lost because of it. */
export interface Loss {
  readonly finding: Finding;
  readonly txs: readonly string[];
}
