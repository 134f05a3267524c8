import type { StepTransaction } from "../../../workloads/steps/wallets/transaction.ts";
import type { Cast } from "../cast.ts";
import { type Action, type Phrase, planning } from "../phrase.ts";
import { checkCount, within, wrongSentence } from "../sentence.ts";
import type { Holder, Stage } from "../stage.ts";
import { PRIVATE_OUTPUTS } from "./payments.ts";

/** The time that the transactions of one round get to be included, in seconds. */
const ROUND_SECONDS = 600;
const MOST_HEADROOM = 16;

/** The outputs of each transaction that a wallet makes in a round. */
type Round = (from: Holder, all: readonly Holder[]) => readonly (readonly { to: Holder; amount: number }[])[];

export const CYCLE_PHRASES: readonly Phrase[] = [
  planning(
    "I perform continuous transactions on user wallets with {int} coin split outputs of {amount} LGO,/LOGOS, {int} transactions of {amount} LGO/LOGOS each for {int} cycles with {int} epochs headroom",
    roundRobin,
  ),
  planning(
    "I perform continuous transactions on user wallets with {int} coin split outputs of {amount} LGO,/LOGOS, {int} transactions of {amount} LGO/LOGOS each for {int} cycles and timeout of {int} seconds with {int} epochs headroom",
    (cast, outputs, value, count, amount, cycles, seconds, headroom) =>
      limited(roundRobin(cast, outputs, value, count, amount, cycles, headroom), seconds),
  ),
  planning(
    "I perform {int} stress continuous cycles with {int} transactions of {amount} LGO/LOGOS to the next user wallet with {int} epochs headroom",
    (cast, cycles, count, amount, headroom) => {
      checkCount(count, "payments");
      return repeated(cast, cycles, headroom, [
        (from, all) => times(count, () => [{ to: all[(all.indexOf(from) + 1) % all.length] as Holder, amount }]),
      ]);
    },
  ),
];

function times<T>(length: number, make: (index: number) => T): T[] {
  return Array.from({ length }, (_, index) => make(index));
}

/** In each cycle, every wallet splits off notes, and then pays the others in turn. */
function roundRobin(
  cast: Cast,
  ...[outputs, value, count, amount, cycles, headroom]: [number, number, number, number, number, number]
): Action {
  checkCount(outputs, "notes");
  checkCount(count, "payments");
  const most = cast.inLogos ? PRIVATE_OUTPUTS : Math.max(1, outputs);
  return repeated(cast, cycles, headroom, [
    // Each part gets a round of its own, because it may need the change of the part before.
    ...times(
      Math.ceil(outputs / most),
      (part): Round =>
        (from) => [times(Math.min(most, outputs - part * most), () => ({ to: from, amount: value }))],
    ),
    (from, all) => {
      const others = all.filter((holder) => holder !== from);
      return times(count, (index) => [{ to: others[index % others.length] as Holder, amount }]);
    },
  ]);
}

function repeated(cast: Cast, cycles: number, headroom: number, rounds: readonly Round[]): Action {
  const names = cast.userWallets(2);
  if (headroom > MOST_HEADROOM) throw wrongSentence(`the headroom is at most ${MOST_HEADROOM} epochs`, "Write less.");
  if (headroom > 0) cast.needs.add("logos");
  return async (stage) => {
    const holders = names.map((name) => stage.holder(name));
    for (let cycle = 1; cycle <= cycles; cycle++) {
      await stage.steps.step(`cycle ${cycle} of ${cycles}`, async () => {
        for (const round of rounds) await play(stage, holders, round, headroom);
      });
    }
  };
}

/** Signs all transactions of a round, sends them together, and waits until the chain has them. */
async function play(stage: Stage, holders: readonly Holder[], round: Round, headroom: number): Promise<void> {
  const prepared: StepTransaction[] = [];
  const first = holders[0] as Holder;
  const reservePercent =
    headroom === 0 ? 0 : reserveFor((await (await stage.bestNode(first)).gasPrices()).storage, headroom);
  for (const from of holders) {
    for (const outputs of round(from, holders)) {
      const payments = outputs.map(({ to, amount }) => ({ to: to.wallet, amount }));
      const transaction = await from.wallet.prepare.pay(payments, await stage.terms(from, reservePercent));
      prepared.push(transaction);
      from.sent.push(transaction);
    }
  }
  if (prepared.length === 0) return;
  for (const transaction of prepared) await transaction.submit();
  await stage.steps.expect(prepared).toBeIncluded({ on: await stage.bestNode(first), ...within(ROUND_SECONDS) });
}

/**
 * Returns the fee reserve, in percent, that covers these epochs. The storage price rises by at most an eighth per
 * epoch, rounded up.
 */
function reserveFor(price: number, epochs: number): number {
  let highest = price;
  for (let epoch = 0; epoch < epochs; epoch++) highest = Math.ceil((highest * 9) / 8);
  return price === 0 ? 0 : Math.ceil((highest * 100) / price) - 100;
}

/** Fails the Gherkin step if its action takes longer than this. */
function limited(action: Action, seconds: number): Action {
  return async (stage) => {
    let isDone = false;
    const look = () => ({ holds: isDone, seen: isDone ? "they have ended" : "they are still under way" });
    const work = action(stage).then(() => (isDone = true));
    await Promise.all([work, stage.steps.until({ subject: "all cycles", verb: "end", look }, within(seconds))]);
  };
}
