/** Helpers for running a user's own program, as a service or as the nodes of a custom kind. */

import type { CodedError } from "../../core/errors.ts";
import type { NodeClient, Transport } from "../../model/node/node-client.ts";
import type { RenderedNode } from "../../model/node/node-program.ts";
import type { StartSettings } from "../../model/node/start-settings.ts";

/** Adds the arguments that a step chose for a node's start. No other start setting applies to a custom program. */
export function withStartArgs(rendered: RenderedNode, { args = [] }: StartSettings = {}): RenderedNode {
  return { ...rendered, args: [...rendered.args, ...args] };
}

/** Returns a client that can send plain HTTP requests, but rejects every blockchain call. */
export function chainlessClient(transport: Transport, refusal: () => CodedError): NodeClient {
  const refuse = () => Promise.reject(refusal());
  return {
    transport,
    info: refuse,
    headers: refuse,
    block: refuse,
    outline: refuse,
    networkInfo: refuse,
    submit: refuse,
    mempool: refuse,
    txStatus: refuse,
    disperse: refuse,
    share: refuse,
    daMembership: refuse,
    balance: refuse,
    metrics: refuse,
    close: () => transport.close(),
  };
}
