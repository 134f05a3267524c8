import type { FilteredPeer } from "../../model/backend/cluster.ts";
import type { Helper } from "../helper/serve-calls.ts";
import type { RelayedNode, RelayFaults, RelaySpec } from "./protocol.ts";

export const RELAY: Helper = {
  command: "relay-links",
  tokenVariable: "NOMOS_RUN_RELAY_TOKEN",
  portFile: ".relay-port",
};

/** The API of the relay's process. */
export interface RelayCalls {
  /** Opens the relay's sockets. Returns the system's error code, such as `EMFILE`, if one can't be opened. */
  open(body: RelaySpec): { readonly nodes: readonly RelayedNode[] } | { readonly refused: string };
  set(body: RelayFaults): null;
  counts(body: { readonly node: string }): readonly FilteredPeer[];
}

export type RelayBody<Name extends keyof RelayCalls> = Parameters<RelayCalls[Name]>[0];
export type RelayResult<Name extends keyof RelayCalls> = ReturnType<RelayCalls[Name]>;
