import { type Duration, formatDuration } from "../../../core/duration.ts";
import { HEALING_SLOTS } from "../../../model/evidence/judgement/partition.ts";
import { positive } from "../../../plan/bounds.ts";
import type { Act, LinkEffect } from "../act.ts";
import { duration, LINK_FIELDS, type LinkFault } from "../fields.ts";
import type { FaultKind, Fields, OptionsOf } from "../kind.ts";
import { linkPairs } from "../links.ts";
import { type LinkFaults, linksAct } from "../run/links.ts";
import { createLossObserver } from "../run/loss-observer.ts";
import { doneIf } from "../run/processes.ts";

export interface Flap extends LinkFault {
  /** Length of each cut. */
  readonly cut: Duration;
  /** Time from the start of one cut to the start of the next. */
  readonly period: Duration;
}

const fields = {
  ...LINK_FIELDS,
  cut: duration("cutMs", positive),
  period: duration("periodMs", positive),
} satisfies Fields<Flap>;
type Options = OptionsOf<typeof fields>;

const links: LinkEffect<Options> = { allowsDetours: true, effect: () => ({ loss: 1 }), pairs: linkPairs };

/** The maximum backoff before nodes reconnect, in ms. Profiles don't scale it. */
const RECONNECT_MS = 2_000;

/** Cuts and restores links repeatedly. */
export const flap: FaultKind<Options> = {
  fields,
  effect: "cut",
  traits: ["endsByItself", "sparesRequests"],
  words: (whom) => `cut the links of ${whom} again and again`,
  doing: (whom) => `flapping the links of ${whom}`,
  needs: ["link.partition"],
  takesDown: false,
  links,

  /** Between cuts, the sides need time to reconnect and exchange blocks. If the gap is too short, they stay split. */
  apart({ cutMs, periodMs, forMs }, { consensus: { slotMs } }) {
    const between = periodMs - cutMs;
    if (between >= RECONNECT_MS + HEALING_SLOTS * slotMs) return { ms: cutMs, option: "cutMs" };
    const why = `, because ${formatDuration(between)} between cuts is too short for the nodes to converge`;
    return { ms: forMs, why, option: "periodMs" };
  },

  checkWritten({ cutMs, periodMs, forMs }) {
    const [cut, period] = [formatDuration(cutMs), formatDuration(periodMs)];
    if (cutMs >= periodMs) {
      const message = `flap cuts links for ${cut} every ${period}, so they would never be up`;
      return [{ code: "NR-PLAN-DELAYS", path: "cutMs", message, hint: `Use a cut below ${period}, or partition.` }];
    }
    if (forMs >= periodMs + cutMs) return [];
    const message = `flap lasts ${formatDuration(forMs)}, which is too short for two cuts of ${cut} every ${period}`;
    const hint = `Use a duration (for) of at least ${formatDuration(periodMs + cutMs)}.`;
    return [{ code: "NR-PLAN-DELAYS", path: "forMs", message, hint }];
  },

  size: ({ cutMs, periodMs }) => `${formatDuration(cutMs)} of every ${formatDuration(periodMs)}`,
  draw: ({ random, targets, forMs }) => {
    const cutMs = Math.floor(forMs / random.pick([3, 3, 5]));
    return { targets, forMs, cutMs, periodMs: 2 * cutMs };
  },
  act: flapAct,
};

/** The fault counts as effective once the links were seen cut, restored and cut again. */
function flapAct(options: Options, targets: readonly string[], linkFaults: LinkFaults): Act {
  const cut = linksAct(links, options, targets, linkFaults, createLossObserver(linkFaults, options.oneWay));
  /** True while the links are cut; false while they are up or being changed. */
  let isCut = false;
  const seen: boolean[] = [];
  return {
    ...cut,

    async begin(ctx) {
      await cut.begin(ctx);
      isCut = true;
    },

    async during(ctx, until) {
      const { clock, signal } = ctx;
      const wait = (time: number) => clock.sleep(Math.max(0, time - clock.now()), signal);
      for (let next = until - options.forMs; next + options.cutMs < until; ) {
        await wait(next + options.cutMs);
        isCut = false;
        await cut.end?.(ctx);
        next += options.periodMs;
        if (next >= until) return;
        await wait(next);
        await cut.begin(ctx);
        isCut = true;
      }
    },

    async look(ctx) {
      const before = isCut;
      const look = await cut.look(ctx);
      // Ignore the result if the links changed during the check, because it could show either state.
      if (isCut === before && look.done === isCut && seen.at(-1) !== isCut) seen.push(isCut);
      const cuts = seen.filter(Boolean).length;
      return doneIf(cuts > 1, `${cuts} cuts seen; ${look.done ? look.value : look.seen}`);
    },
  };
}
