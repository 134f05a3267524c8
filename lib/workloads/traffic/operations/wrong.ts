import { must } from "../../../core/errors.ts";
import { names } from "../../../model/evidence/text.ts";
import type { BuiltTx } from "../../../model/operations.ts";
import { counterpartsOf } from "../offer.ts";
import { Abandoned, type ActionRun } from "./action-run.ts";
import { DEPOSITING, FLAW_KINDS, type Flaw } from "./flaws.ts";
import { FORGES, type Forgery } from "./forgeries.ts";
import { type Gossip, withGossip } from "./gossip.ts";
import type { Details, KindOfOperation } from "./kind.ts";
import { ACT_NAMES } from "./plainest.ts";

/**
 * If a node accepts an invalid transaction, give the chain this many blocks to include it before its valid copy is
 * sent, which spends the same note.
 */
const CHANCE_BLOCKS = 3;

function flawOf(details: Details) {
  const flaw = must(details.flaw, "the flaw of a wrong transaction");
  return { ...FLAW_KINDS[flaw], flaw, types: details.in ? [details.in] : (FLAW_KINDS[flaw].in ?? []) };
}

type Built = Omit<Forgery, "acts" | "tx"> & { readonly tx: BuiltTx };

async function sendTwins(action: ActionRun, flaw: Flaw, built: readonly Built[]): Promise<void> {
  for (const [twin, wrongs] of Map.groupBy(built, (one) => one.twin)) {
    const twinOf = wrongs.map(({ tx }) => tx.id);
    if (twin) await action.send(`a valid copy of a transaction with the flaw ${flaw}`, await twin(), { twinOf });
  }
}

/**
 * Sends invalid transactions, each with a copy that lacks the defect. If the chain includes that valid copy, it proves
 * that the defect was the reason for rejecting the other.
 */
export const wrong: KindOfOperation = {
  needs: null,
  sizes: {},
  words: (details) => {
    const { types, words, setUp } = flawOf(details);
    const when =
      (details.by ? ", by gossip" : "") + (details.order === "after" ? ", just after a valid copy of it" : "");
    if (types.length === 0) return `${setUp ? `${setUp}, and ` : ""}send a transaction that ${words}${when}`;
    const needsNote = types.some((type) => type === "withdraw" || type === "move");
    const first = setUp ?? (needsNote ? DEPOSITING : "open a channel");
    return `${first}, and send ${names(types.map((type) => ACT_NAMES[type]))}${types.length > 1 ? ", each of which" : " that"} ${words}${when}`;
  },
  run: (action, details) =>
    details.by ? withGossip(action, (gossip) => sendWrong(action, details, gossip)) : sendWrong(action, details),
};

async function sendWrong(action: ActionRun, details: Details, gossip?: Gossip): Promise<void> {
  const { ctx } = action;
  const { flaw, types, mustRefuse } = flawOf(details);
  const built: Built[] = [];
  for (const { acts, tx, ...rest } of [await FORGES[flaw](action, types)].flat())
    built.push({ tx: tx ?? (await action.build(acts)), ...rest });
  if (built.length === 0) throw new Abandoned(`this build takes no operation that can have the flaw ${flaw}`);
  await action.included();
  await action.aged();
  const { node } = action;
  const isAfter = details.order === "after";
  if (isAfter) await sendTwins(action, flaw, built);
  const answers = new Set<string>();
  for (const { tx, twin, in: type } of built) {
    action.record(tx.id, {
      role: "wrong",
      what: `the flaw ${flaw}${type ? ` in ${ACT_NAMES[type]}` : ""}`,
      flaw,
      ...(type && { in: type }),
      ...(mustRefuse && { mustRefuse }),
      ...(twin && { hasTwin: true }),
    });
    action.wallet.outbox.addWrong(tx.id);
    if (gossip) answers.add(await gossip(tx));
    for (const asked of gossip ? [] : [node, ...counterpartsOf(ctx, node)])
      answers.add(await action.offer({ tx, node: asked.planned.name, takers: new Set() }, asked));
  }
  const until = ctx.feed.head().height + (answers.has("accepted") ? CHANCE_BLOCKS : 0);
  // This loop needs no timeout, because the signal aborts when the run's duration is over.
  while (ctx.feed.head().height < until) await ctx.clock.sleep(ctx.plan.consensus.slotMs / 2, ctx.signal);
  if (action.wallet.outbox.isSpoilt(ctx)) {
    action.wallet.isSpoilt = true;
    return;
  }
  if (!isAfter) await sendTwins(action, flaw, built);
  if (answers.has("none") || answers.has("busy")) throw new Abandoned("the node didn't decide on a wrong transaction");
}
