import { names } from "../../../model/evidence/text.ts";
import type { OwnedNote } from "../../../model/node/ledger.ts";
import { readWhole } from "../../../plan/read.ts";
import type { Check } from "../check.ts";
import { timeForBlend } from "../deadline.ts";
import { argument } from "../failure.ts";
import { askEach } from "../nodes/state-waits.ts";
import { nodesText } from "../nodes/views.ts";
import type { StepTools } from "../tools.ts";
import { amountOf, type Quantity, readQuantity } from "./arguments.ts";
import { claimsOf } from "./claims.ts";
import { total } from "./funding.ts";
import { blocksToInclude, notesOn } from "./reading.ts";
import { type OnOptions, watchedNodes } from "./transaction-waits.ts";
import { accountOf, checkKnownOn, type StepWallet } from "./wallet.ts";

/** The waits for a wallet, or for each of several. */
export interface WalletWaits {
  /**
   * Waits until the wallet's notes add up to this many units.
   * @example await expect(bob).toHaveBalance(1_000);
   */
  toHaveBalance(units: Quantity, options?: OnOptions): Promise<void>;
  /**
   * Waits until the wallet has this many notes, or notes of exactly these values in any order.
   * @example await expect(bob).toHaveNotes([400, 600]);
   */
  toHaveNotes(notes: Quantity | readonly number[], options?: OnOptions): Promise<void>;
  /**
   * Waits until no pending transaction of your steps spends a note of the wallet.
   * @example await expect(wallet).toBeSettled();
   */
  toBeSettled(options?: OnOptions): Promise<void>;
}

/** Texts list the values of at most this many notes. */
const MOST_LISTED = 8;

export function walletWaits(tools: StepTools, wallets: readonly StepWallet[], check: Check): WalletWaits {
  const accounts = wallets.map(accountOf);
  const wait = (
    what: string,
    options: OnOptions | undefined,
    holds: (notes: readonly OwnedNote[]) => boolean,
    describe = holdingsText,
  ) => {
    const watched = watchedNodes(tools, options);
    const asked = accounts.map((account) => {
      const on = account.keeper === undefined || options?.on ? watched : [account.keeper];
      checkKnownOn(account, on);
      return { ...account, on };
    });
    const nodes = [...new Set(asked.flatMap(({ on }) => on))];
    const look = async () => {
      const sights = asked.map(({ name, key, on }) =>
        askEach(tools, on, async ({ planned }) => {
          const notes = await notesOn(tools, planned.name, key);
          const seen = `on ${planned.name}, ${name} has ${describe(notes)}`;
          return { holds: holds(notes), seen, needs: "transaction" };
        }),
      );
      return (await Promise.all(sights)).flat();
    };
    const subject = accounts.length > 3 ? `${accounts.length} wallets` : names(accounts.map(({ name }) => name));
    const verb = `have ${what} on ${nodesText(nodes)}`;
    // Allow extra time if the chain has mining, because miners send their reward claims through Blend, which delays
    // them.
    const extraMs = tools.ctx.plan.chain?.mining ? timeForBlend(tools) : 0;
    return check({ subject, verb, nodes, blocks: blocksToInclude(tools), extraMs, options, ownOptions: ["on"], look });
  };
  return {
    toHaveBalance(units, options) {
      const { text, has } = readQuantity("toHaveBalance", units, "unit");
      return wait(text, options, (notes) => has(total(notes)));
    },

    toHaveNotes(wanted, options) {
      if (!Array.isArray(wanted)) {
        const { text, has } = readQuantity("toHaveNotes", wanted as Quantity, "note");
        return wait(text, options, (notes) => has(notes.length));
      }
      const values = wanted.map((value) => argument(readWhole("toHaveNotes", value, 1))).sort((a, b) => a - b);
      return wait(notesText(values), options, (notes) => notes.map(({ value }) => value).join() === values.join());
    },

    toBeSettled(options) {
      const holders = (notes: readonly OwnedNote[]) => notes.flatMap(({ id }) => claimsOf(tools).holderOf(id) ?? []);
      const describe = (notes: readonly OwnedNote[]) => {
        const { length, 0: first } = holders(notes);
        if (!first) return "promised no note";
        const state = first.sentDuring ? "is not in that chain" : "was never submitted";
        return `promised ${amountOf(length, "note")}: ${first.label} ${state}`;
      };
      return wait("no open transaction", options, (notes) => holders(notes).length === 0, describe);
    },
  };
}

function holdingsText(notes: readonly OwnedNote[]): string {
  return `${amountOf(total(notes))} in ${notesText(notes.map(({ value }) => value))}`;
}

/** Describes sorted values, as in `3 notes (2 × 10, 500)`. */
function notesText(values: readonly number[]): string {
  const groups = [...Map.groupBy(values, (value) => value)].map(([value, { length }]) =>
    length > 1 ? `${length} × ${value}` : String(value),
  );
  const listed = groups.length > MOST_LISTED ? [...groups.slice(0, MOST_LISTED), "..."] : groups;
  return amountOf(values.length, "note") + (values.length > 0 ? ` (${listed.join(", ")})` : "");
}
