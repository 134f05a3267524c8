import type { ActionRun } from "./action-run.ts";
import { FORGES } from "./forgeries.ts";
import type { Flaw } from "./options.ts";

/** A wrong transaction that a node has accepted gets this many blocks, before its twin spends the same note. */
const CHANCE_BLOCKS = 3;

/** A node needs no ledger to see these flaws. It may accept the others, which only a block's maker must notice. */
const ALWAYS_REFUSED: ReadonlySet<Flaw> = new Set<Flaw>([
  "no-inputs",
  "zero-output",
  "forged-message",
  "too-many-outputs",
  "too-many-messages",
  "message-too-long",
  "larger-than-block",
  "zero-threshold",
  "no-keys",
  "index-twice",
]);

/** Sends the transactions with a flaw, and then their twins. Only a twin in the chain shows that the flaw kept one out. */
export async function wrong(action: ActionRun, flaw: Flaw): Promise<void> {
  const { ctx, node } = action;
  const built = [];
  for (const { acts, twin } of [await FORGES[flaw](action)].flat()) built.push({ tx: await action.build(acts), twin });
  await action.included();
  const mustRefuse = ALWAYS_REFUSED.has(flaw) && { mustRefuse: true as const };
  let isAccepted = false;
  for (const { tx, twin } of built) {
    action.record(tx.id, {
      role: "wrong",
      what: `the flaw ${flaw}`,
      flaw,
      ...mustRefuse,
      ...(twin && { hasTwin: true }),
    });
    const answer = await action.offer({ tx, node: node.planned.name, takers: new Set() }, node);
    if (answer === "accepted") isAccepted = true;
  }
  const until = ctx.feed.head().height + (isAccepted ? CHANCE_BLOCKS : 0);
  // The end of the drive limits this wait.
  while (ctx.feed.head().height < until) await ctx.clock.sleep(ctx.plan.consensus.slotMs / 2, ctx.signal);
  // A block that took one has spent the wallet's note. Its next transactions would be lost, and look like a second bug.
  if (built.some(({ tx }) => ctx.feed.txDepth(tx.id) !== undefined)) {
    action.wallet.isSpoilt = true;
    return;
  }
  for (const [twin, wrongs] of Map.groupBy(built, (one) => one.twin)) {
    const twinOf = wrongs.map(({ tx }) => tx.id);
    if (twin) await action.send(`the same without the flaw ${flaw}`, await twin(), { twinOf });
  }
}
