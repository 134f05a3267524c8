import { formatDuration } from "../../core/duration.ts";
import { optionError } from "../../core/refusals.ts";
import type { Plan } from "../../model/plan.ts";
import type { Registry } from "../../model/registry.ts";
import type { Forecast } from "../../model/workload.ts";
import { notes } from "../notes.ts";

/** A longer wait for finality gets a warning, because a user who only observes a network probably doesn't want it. */
const LONG_SETTLE_MS = 10 * 60_000;

/** Returns the expectations for `--no-finality`. They judge what is final when the drive ends, instead of waiting for more. */
export function withoutFinality(expectations: Registry["expectations"]): Registry["expectations"] {
  return new Map(
    [...expectations].map(([name, kind]) => {
      const { awaitsFinality: _, ...rest } = kind.observing ?? {};
      return [name, { ...kind, observing: rest }];
    }),
  );
}

/** @throws CodedError NR-CLI-OPTION if the plan has workloads, whose results count only once they are final */
export function checkNoFinality({ workloads }: Plan): void {
  if (workloads.length === 0) return;
  throw optionError(
    `--no-finality doesn't wait for finality, so it can't judge the plan's workloads: ${workloads.map(({ name }) => name).join(", ")}`,
    "Remove the workloads, or leave out --no-finality.",
  );
}

/** Warns before a run that would only read, and then wait a long time for finality. */
export function suggestNoFinality({ workloads, consensus }: Plan, { settleSlots }: Forecast): void {
  const settleMs = settleSlots * consensus.slotMs;
  if (workloads.length > 0 || settleMs <= LONG_SETTLE_MS) return;
  notes.warn(
    `after the drive, this run waits up to ${formatDuration(settleMs)} until its blocks are final. Add --no-finality to end without that wait.`,
  );
}
