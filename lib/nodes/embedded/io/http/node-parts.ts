import type { LinkConditions } from "../../../../model/chain/http/link-conditions.ts";
import type { AppliedBlock, NotePublicKey } from "../../../../model/chain/types.ts";
import type { Machine } from "../../machine/types.ts";
import type { BlockStream } from "../block-stream.ts";
import type { NodeConfig } from "../config.ts";
import type { DaTraffic } from "../da-traffic.ts";
import type { FinalBlock } from "../final-blocks.ts";
import type { MachineLoop } from "../machine-loop.ts";
import type { ConnectionCounts } from "../transport/transport.ts";

/** The parts of the node that the API's handlers use. */
export interface NodeParts {
  readonly config: NodeConfig;
  /** The owners of the genesis notes. The node only reports balances for these keys and its own wallets. */
  readonly knownKeys: ReadonlySet<NotePublicKey>;
  readonly machine: Machine;
  readonly loop: Pick<MachineLoop, "handle" | "submit" | "disperse">;
  readonly finalBlocks: BlockStream<FinalBlock>;
  readonly appliedBlocks: BlockStream<AppliedBlock>;
  readonly da: DaTraffic;
  connections(): ConnectionCounts & { readonly directions: ReadonlyMap<string, "inbound" | "outbound"> };
  /** Adds the peer as a neighbour. Returns true if that peer is already connected. */
  dial(peer: string): boolean;
  roundTrips(timeoutMs: number): Promise<Readonly<Record<string, number | null>>>;
  links(): Readonly<Record<string, LinkConditions>>;
  setLinks(links: Readonly<Record<string, LinkConditions>>): void;
  clockOffset(): number;
  setClockOffset(ms: number): void;
  /** The number of responses so far, by HTTP status. */
  readonly answered: ReadonlyMap<number, number>;
}
