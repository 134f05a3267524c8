import * as v from "valibot";
import { type Duration, formatDuration } from "../../../core/duration.ts";
import type { Look } from "../../../core/wait.ts";
import type { RunContext } from "../../../model/run-context.ts";
import { slotNow } from "../../../model/run-context.ts";
import { type Read, readDuration, readMilliseconds } from "../../../plan/read.ts";
import type { Act } from "../act.ts";
import { LASTING_FIELDS, type LastingFault } from "../fields.ts";
import type { FaultKind, Fields, OptionsOf } from "../kind.ts";
import { CALL_TIMEOUT_MS, doneIf, everyLook, gauge, orNotYet } from "../run/processes.ts";

export interface ClockOffset extends LastingFault {
  /** The offset, at least one slot: `"4s"` is ahead, `"-4s"` is behind. */
  readonly offset: Duration | `-${Extract<Duration, string>}`;
}

const fields = {
  ...LASTING_FIELDS,
  /** A positive offset sets the clock ahead, and a negative one sets it back. */
  offset: { key: "offsetMs", schema: v.pipe(v.number(), v.finite()), read: readOffset },
} as const satisfies Fields<ClockOffset>;

/** Sets clocks ahead or back. An affected node and its peers then reject each other's blocks. */
export const clockOffset: FaultKind<OptionsOf<typeof fields>> = {
  fields,
  effect: "clock",
  traits: ["sparesRequests"],
  words: (whom) => `shift the clock of ${whom}`,
  doing: (whom) => `shifting the clock of ${whom}`,
  needs: ["clock.offset"],
  takesDown: false,
  links: null,
  isolates: true,
  backlogMs: ({ offsetMs }) => Math.abs(offsetMs),

  check({ offsetMs }, { consensus: { slotMs } }) {
    if (Math.abs(offsetMs) >= slotMs) return [];
    const message = `a clock offset of ${formatDuration(Math.abs(offsetMs))} has no effect with slots of ${formatDuration(slotMs)}`;
    const hint = `Use an offset of at least ${formatDuration(slotMs)}, ahead or behind.`;
    return [{ code: "NR-PLAN-IMPOSSIBLE", path: "offsetMs", message, hint }];
  },

  size: ({ offsetMs }) => `${formatDuration(Math.abs(offsetMs))} ${offsetMs > 0 ? "ahead" : "behind"}`,
  draw: ({ random, plan: { consensus }, targets, forMs }) => {
    // Use at most half of the available time as the offset. After the fault ends, its effect lingers for a time equal
    // to the offset.
    const offMs = consensus.slotMs * random.int(1, Math.max(1, Math.floor(forMs / consensus.slotMs / 2)));
    return { targets, forMs: Math.max(consensus.slotMs, forMs - offMs), offsetMs: random.pick([offMs, -offMs]) };
  },
  act: ({ offsetMs }, targets) => clockAct(targets, offsetMs),
};

function readOffset(call: string, value: unknown): Read<number> {
  if (typeof value === "string" && value.startsWith("-")) {
    const read = readDuration(call, value.slice(1));
    return "value" in read ? { value: -read.value } : read;
  }
  if (typeof value === "number" && Number.isFinite(value) && value !== 0) return readMilliseconds(call, value);
  return readDuration(call, value);
}

/** The offset is verified by the current slot that each target reports. */
function clockAct(targets: readonly string[], offsetMs: number): Act {
  const setAll = async ({ cluster, signal }: RunContext, ms: number) => {
    await Promise.all(targets.map((target) => cluster.control.setClockOffset(target, ms, signal)));
  };
  return {
    begin: (ctx) => setAll(ctx, offsetMs),
    look: (ctx) => everyLook(targets, (target) => lookAtSlot(ctx, target, offsetMs)),
    end: (ctx) => setAll(ctx, 0),
    affected: () => targets,
    backlogMs: Math.max(0, offsetMs),
  };
}

async function lookAtSlot(ctx: RunContext, target: string, offsetMs: number): Promise<Look<string>> {
  const { cluster, plan, signal } = ctx;
  const { slotMs } = plan.consensus;
  const node = cluster.node(target);
  if (node.state === "stopped") return { done: false, seen: `${target} is stopped` };
  return orNotYet(signal, async () => {
    const call = { timeoutMs: CALL_TIMEOUT_MS, signal };
    const slot = (await node.client.currentSlot?.(call)) ?? gauge(await node.client.metrics(call), "time_current_slot");
    if (slot === null) return { done: false, seen: `${target} doesn't report its current slot` };
    const now = slotNow(ctx);
    const seen = `${target} reports slot ${slot}, the actual slot is ${now}`;
    // The answer may arrive one slot after the node read its clock.
    const least = Math.max(1, Math.floor(Math.abs(offsetMs) / slotMs) - 1);
    const done = offsetMs > 0 ? slot - now >= least : now - slot >= least;
    return doneIf(done, seen);
  });
}
