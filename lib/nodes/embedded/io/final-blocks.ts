import type { HeaderId } from "../../../model/chain/types.ts";
import type { Machine } from "../machine/types.ts";

/** A block that can no longer be reverted. */
export interface FinalBlock {
  readonly id: HeaderId;
  readonly height: number;
}

/** Returns the blocks after `old` up to `lib`, oldest first. */
export function finalSince(machine: Machine, old: FinalBlock, lib: HeaderId): FinalBlock[] {
  const ids: HeaderId[] = [];
  for (let id: HeaderId | undefined = lib; id !== undefined && id !== old.id; ) {
    ids.push(id);
    id = machine.block(id)?.header.parent;
  }
  return ids.reverse().map((id, i) => ({ id, height: old.height + 1 + i }));
}
