import type { Plan } from "./plan.ts";

/** Returns the values of all notes that the named wallets have in the genesis. */
export function namedValues({ named = [] }: Plan["wallets"]): readonly number[] {
  return named.flatMap(({ notes }) => notes);
}
