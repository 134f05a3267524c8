import { type GenesisNote, genesisNotes } from "../../lib/model/chain/genesis.ts";

/** Returns the genesis note of a wallet, if it has one. */
export function genesisNoteOf(genesis: Parameters<typeof genesisNotes>[0], pk: string): GenesisNote | undefined {
  return genesisNotes(genesis).find(({ note }) => note.pk === pk);
}
