/** Repeats the runs in which two builds disagreed on one chain, until each disagreement is decided. */

import { getOrMake } from "../../core/get-or-make.ts";
import { measure, times } from "../runs/measure.ts";
import { Queue } from "../runs/queue.ts";
import type { Scenario } from "../runs/table.ts";
import { nameOf, wasJudged } from "../triage/observations.ts";
import { hasEndedEarly, type Trial } from "../trial.ts";
import { routeIn } from "./answers.ts";
import { Dispute, disagreementsOf, disagreementText, disputeKey } from "./dispute.ts";
import type { Entry } from "./entry.ts";
import { swapOf } from "./scenarios.ts";
import { disagreementTitle } from "./titles.ts";

export class Disputes {
  /** The number of requests that both builds have answered at the same tip. */
  answers = 0;
  /** The themes of the trials that ran to their end, and had such requests. */
  readonly themes = new Set<string>();
  readonly #all = new Map<string, Dispute>();
  readonly #deciding = new Set<Dispute>();
  readonly #queue: Queue;
  readonly #log: (text: string) => void;

  constructor(queue: Queue, log: (text: string) => void) {
    this.#queue = queue;
    this.#log = log;
  }

  /** The confirmed, undecided and unconfirmed disagreements. */
  get entries(): Entry[] {
    return [...this.#all.values()].flatMap((dispute) => {
      const { best, state } = dispute;
      if (!best || !state) return [];
      const { disagreement } = best;
      const { nodes, request, subject } = disagreement;
      const where = `${nodes[1]} and ${nodes[0]} ${request ? `disagreed about ${request}` : "differed on one chain"}`;
      const doubt = disagreement.isUnsteady ? "; a block may have arrived between their answers" : "";
      const evidence = best.is === "confirmed" ? `${where}; ${best.evidence}` : where + doubt;
      return {
        state,
        name: nameOf(disagreement),
        ...(disagreement.fails && { title: disagreementTitle(disagreement), counts: dispute.countsOf(best) }),
        route: routeIn(subject),
        what: disagreementText(disagreement),
        evidence,
      };
    });
  }

  take(scenario: Scenario, first: Trial): void {
    const { observed, coverage } = first.run ?? {};
    this.answers += observed?.compared ?? 0;
    if (observed?.compared && !hasEndedEarly(first)) for (const theme of coverage?.themes ?? []) this.themes.add(theme);
    const swapped = swapOf(scenario);
    for (const disagreement of disagreementsOf(first)) {
      const dispute = getOrMake(this.#all, disputeKey(disagreement), () => new Dispute(this.#queue.table));
      if (disagreement.isNoise) dispute.isNoisy = true;
      else dispute.add({ disagreement, first, scenario, swapped });
    }
    for (const dispute of this.#all.values())
      if (!this.#deciding.has(dispute) && dispute.best?.is === "open") this.#queue.spawn(this.#decide(dispute));
  }

  async #decide(dispute: Dispute): Promise<void> {
    this.#deciding.add(dispute);
    for (let { best } = dispute; best?.is === "open" && best.wanted.length > 0; { best } = dispute) {
      const purpose = best.disagreement.fails ? "confirm" : "difference";
      if (this.#queue.signalOf(purpose).aborted) break;
      const measurements = best.wanted.map(({ scenario, side, runs }) =>
        measure(this.#queue, { purpose, scenario, side, symptom: wasJudged, until: times(runs) }),
      );
      await Promise.all(measurements);
    }
    this.#deciding.delete(dispute);
    const { best, state } = dispute;
    if (best?.is === "confirmed") this.#log(`${state}: ${nameOf(best.disagreement)}`);
  }
}
