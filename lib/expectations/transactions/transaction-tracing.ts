import type { EventOf } from "../../model/events/events.ts";
import { Forgetting, type Traced } from "../../model/evidence/folds/traces.ts";
import type { TxLife } from "../../model/evidence/folds/transactions.ts";
import type { Window } from "../../model/evidence/folds/window.ts";
import type { Evidence } from "../../model/expectation.ts";
import type { Violation } from "../../model/verdict.ts";

/** The recorded sightings of transactions in the nodes' mempools, with the context that is needed to interpret them. */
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
  readonly finding: Violation;
  readonly txs: readonly string[];
}
