import type { Clock } from "../core/clock.ts";
import { must } from "../core/errors.ts";
import { derivedWallets } from "../model/chain/derived-wallets.ts";
import { genesisNotes } from "../model/chain/genesis.ts";
import type { Genesis } from "../model/chain/types.ts";
import type { EventSink } from "../model/events/events.ts";
import type { Plan } from "../model/plan.ts";
import type { Wallet } from "../model/sign-ahead.ts";

/** Number of wallets to create before yielding to the event loop: about 15 ms of work. */
const STEP = 250;
/** Progress is reported after this many wallets or this much time, whichever comes first. */
const REPORT_EVERY_WALLETS = 10_000;
const REPORT_EVERY_MS = 1_000;

/**
 * Derives and caches the keys of a plan's wallets. Yields to the event loop often so that Ctrl-C works, and reports its
 * progress.
 */
export async function makeWallets(
  plan: Plan,
  { clock, events, signal }: { clock: Clock; events: EventSink; signal: AbortSignal },
): Promise<void> {
  const { count } = plan.wallets;
  const wallets = derivedWallets(plan);
  let reported = { made: 0, at: clock.now() };
  for (let made = STEP; made < count; made += STEP) {
    wallets.first(made);
    // No virtual time passes here, so in a simulation only the count triggers a report, and the events stay
    // reproducible.
    if (made - reported.made >= REPORT_EVERY_WALLETS || clock.now() - reported.at >= REPORT_EVERY_MS) {
      events.emit("task.note", { task: "wallets", text: `${made} of ${count} made` });
      reported = { made, at: clock.now() };
    }
    await clock.sleep(0, signal);
  }
  wallets.first(count);
}

/** Returns the genesis wallets of a plan, with their keys and notes. */
export function walletsOf(plan: Plan, genesis: Genesis): readonly Wallet[] {
  const { count } = plan.wallets;
  // The wallets' notes are the last outputs of the genesis, after the validators' stakes.
  const notes = genesisNotes(genesis).slice(genesis.leaders.length);
  return derivedWallets(plan)
    .first(count)
    .map((wallet, index) => {
      const { id, note } = must(notes[index], `genesis note of wallet ${index}`);
      return { index, label: `wallet-user-${index}`, ...wallet, note: id, value: note.value };
    });
}
