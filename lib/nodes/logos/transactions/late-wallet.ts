import type { NodeRequest, NodeResponse, Transport } from "../../../model/node/node-client.ts";
import { Caller } from "../../client/caller.ts";
import { observed, overlaid } from "../files/overlaid.ts";

const ATTEMPTS = 3;

/** The routes that read the wallet's state at a block. */
const AT_BLOCK = /^\/(?:wallet\/\w+\/balance|leader\/claim\/vouchers)(?:\?|$)/;

function isBehind({ method, path }: NodeRequest, { status }: NodeResponse): boolean {
  return method === "GET" && status === 500 && AT_BLOCK.test(path);
}

/** Wraps a transport, and calls `tell` whenever the node's wallet fails at a block that the node itself chose. */
export function watchingWallet(transport: Transport, tell: () => void): Transport {
  return observed(transport, (sent, response) => {
    if (isBehind(sent, response) && !/[?&]tip=/.test(sent.path)) tell();
  });
}

/**
 * Returns a transport that retries a balance request if a block arrived during it. The node's wallet catches up with
 * the tip and then rereads the tip, which may by then be a block that the wallet doesn't know. The check `ledger`
 * doesn't use this transport.
 */
export function askingAgain(transport: Transport): Transport {
  return overlaid(transport, {
    async request(sent) {
      for (let attempt = 1; ; attempt++) {
        const response = await transport.request(sent);
        if (!isBehind(sent, response) || attempt === ATTEMPTS) return response;
      }
    },
  });
}

/** Returns the caller to use for querying a wallet at the node's latest block. */
export function atLatestBlock({ node, transport }: Caller): Caller {
  return new Caller(node, askingAgain(transport));
}
