import * as v from "valibot";
import type { Json } from "../../../model/json.ts";
import { decodeGenesis } from "../api/decode.ts";
import type { NoteScheme } from "../note-scheme.ts";
import { idOfAct } from "./act-encoding.ts";
import { opSchema, type RawOp } from "./operations.ts";
import { INPUTS_PER_TRANSFER } from "./wallets.ts";

const genesisSchema = v.object({ mantle_tx: v.object({ ops: v.array(opSchema) }) });

/** Finds the genesis transaction, whose place in the file differs between builds. */
export function genesisOps(part: Json): RawOp[] {
  if (typeof part !== "object" || part === null) return [];
  const parsed = v.safeParse(genesisSchema, part);
  return parsed.success ? parsed.output.mantle_tx.ops : Object.values(part).flatMap(genesisOps);
}

/** The notes of all releases up to 0.4. The chain shows the value and the owner of each. */
export const OPEN_NOTES: NoteScheme = {
  keyRule: "direct",
  lacks: [],
  // A transaction has at most 255 operations, and one is reserved for a message or a deposit.
  limits: { inputs: INPUTS_PER_TRANSFER, outputs: 255, transfers: 254 },
  messageId: (act) => idOfAct(act),
  genesisOf: (deployment) => decodeGenesis(genesisOps(deployment)),
};
