import type { TxHistory } from "../../expectations/diagnosis/history.ts";

/** A transaction as a tuple, because field names would make up a third of a large page. */
export type TxRow = ReturnType<typeof rowOf>;

export function rowOf(tx: TxHistory) {
  const { name, id, intended, sentAt, missed, askedOf, block, invalid, refusals, abandonedIn } = tx;
  const accepted = tx.acceptances.map(({ t, node, duplicate }) => [t, node, duplicate] as const);
  return [name, id, intended, sentAt, missed, askedOf, block, invalid, refusals, abandonedIn, accepted] as const;
}

export function txOf(row: TxRow): TxHistory {
  const [name, id, intended, sentAt, missed, askedOf, block, invalid, refusals, abandonedIn, accepted] = row;
  const acceptances = accepted.map(([t, node, duplicate]) => ({ t, node, duplicate }));
  return { name, id, intended, sentAt, missed, askedOf, block, invalid, refusals, abandonedIn, acceptances };
}
