import type { Helper } from "../../host/helper/serve-calls.ts";
import type { PeerContact, PeerLink } from "../../model/peer.ts";

export const PEER: Helper = { command: "test-peer", tokenVariable: "NOMOS_RUN_PEER_TOKEN", portFile: ".peer-port" };

/** Opens the link with this number. */
export interface JoinCall {
  readonly link: number;
  readonly contact: PeerContact;
}

/** Calls a method of an open link. */
export interface LinkCall {
  readonly link: number;
  readonly method: keyof PeerLink;
  readonly args: readonly unknown[];
}

/** `broken` describes how the node failed to follow the protocol. It doesn't mean that the peer's process failed. */
export type PeerResult = { readonly value?: unknown } | { readonly broken: string };
