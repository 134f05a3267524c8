import type { Block, Transaction } from "../chain/types.ts";
import type { Table } from "./discovery.ts";
import type { Remote } from "./wire.ts";

export interface Tip {
  id: string;
  height: number;
}

export type Content =
  /** A connection request, or the reply to one. */
  | { type: "hello"; answers: boolean; peer: string; tip: Tip; listens: Remote; knows: Table }
  | { type: "ping" }
  | { type: "block"; block: Block }
  | { type: "transaction"; transaction: Transaction }
  | { type: "ask-tip" }
  | { type: "tip"; tip: Tip }
  /** Requests the blocks leading up to `wanted`, starting with the first unknown one. */
  | { type: "ask-blocks"; wanted: string; known: string[] }
  | { type: "blocks"; wanted: string; blocks: Block[]; more: boolean };

/** A node gets a new instance id on every start, and ignores messages addressed to an earlier one. */
export type Message = Content & { from: string; to: string | null };
