import type { FilteredPeer } from "../../model/backend/cluster.ts";
import type { RelayedNode, RelayFaults, RelaySpec } from "./protocol.ts";

/** The variable with the secret that the relay's process expects as the header `authorization`. */
export const RELAY_TOKEN = "NOMOS_RUN_RELAY_TOKEN";
/** The process writes the port of its API on 127.0.0.1 into this file in its folder. */
export const PORT_FILE = ".relay-port";

/** The API of the relay's process. Each call is a POST with a JSON body to `/NAME`. */
export interface RelayCalls {
  /** Returns the system's error code, such as `EMFILE`, if a socket can't be opened. */
  open(body: RelaySpec): { readonly nodes: readonly RelayedNode[] } | { readonly refused: string };
  set(body: RelayFaults): null;
  counts(body: { readonly node: string }): readonly FilteredPeer[];
}

export type RelayBody<Name extends keyof RelayCalls> = Parameters<RelayCalls[Name]>[0];
export type RelayResult<Name extends keyof RelayCalls> = ReturnType<RelayCalls[Name]>;
