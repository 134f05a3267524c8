import { genesisNotes } from "../chain/genesis.ts";
import type { EventData } from "../model/events.ts";
import type { RunContext } from "../model/run-context.ts";

/** Returns each note that a named wallet has in the genesis. */
export function namedFunds({ nodeKind: { chain }, plan }: RunContext): EventData<"wallets.funded">["wallets"] {
  const { named } = plan.wallets;
  if (!named || !chain?.namedWallets) return [];
  const wallets = chain.namedWallets(plan);
  const names = new Map(named.map(({ name }) => [wallets.keyOf(name), name]));
  return genesisNotes(chain.genesis(plan)).flatMap(({ id, note: { pk, value } }) => {
    const wallet = names.get(pk);
    return wallet === undefined ? [] : [{ wallet, pk, note: id, value: String(value) }];
  });
}
