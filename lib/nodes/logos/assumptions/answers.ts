/**
 * Checks that every part of nomos-run can parse a node's answers. The same code checks the answers that `doctor` has
 * saved to a file.
 */

import { ROUTES } from "../../../model/chain/http/routes.ts";
import type { NodeRequest, Transport } from "../../../model/node/node-client.ts";
import { type AnswerForm, unknownForm } from "../../client/unknown-form.ts";
import { WHOLE_BLOCK } from "../api/decode.ts";
import { lacksRoute, refusedForm } from "../api/request-forms.ts";
import { LOGOS_ROUTES } from "../api/routes.ts";
import { BLOCK_EVENTS, PRICES, SERVICE_ROUTES } from "../api/service-client.ts";
import { HOLDINGS, PENDING } from "../chain-ledger.ts";
import { observed, overlaid } from "../files/overlaid.ts";
import { BLEND_INFO, DECLARATIONS, PHASE } from "../services.ts";
import { USAGE } from "../transactions/market.ts";
import { BLOCK_OPERATIONS } from "../transactions/operations.ts";

/** A request to a node and its answer, or a stream's first line. Neither has a secret: requests use public keys. */
export interface Exchange {
  readonly method: string;
  readonly path: string;
  readonly body?: string;
  readonly status: number;
  readonly answer: string;
}

/** Several parts of nomos-run may read the same route, each for different fields. */
const READERS: readonly AnswerForm[] = [
  ...Object.values(LOGOS_ROUTES),
  ...Object.values(SERVICE_ROUTES),
  ...[ROUTES.headers, ROUTES.libStream],
  ...[WHOLE_BLOCK, BLOCK_OPERATIONS, USAGE, BLOCK_EVENTS, PRICES, HOLDINGS, PENDING, DECLARATIONS, PHASE, BLEND_INFO],
];

export interface Difference {
  /** The method, and the path with its placeholders. */
  readonly route: string;
  readonly how: string;
}

/** Returns how an exchange differs from what its route's readers expect; null if it doesn't. */
export function differenceIn({ method, path, status, answer: text }: Exchange): Difference | null {
  const template = path.replace(/\?.*/, "").replace(/\b[\da-f]{64}\b/, "{}");
  const readers = READERS.filter((one) => one.method === method && one.path.replace(/\{\w+\}/, "{}") === template);
  const known = readers[0]?.path ?? template;
  // Only releases with a fork digest have this route.
  if (known === LOGOS_ROUTES.fork.path && lacksRoute({ status, text })) return null;
  const how =
    status >= 300 ? refusedForm({ status, text }) : readers.map((one) => unknownForm(one, text)).find(Boolean);
  return how ? { route: `${method} ${known}`, how } : null;
}

/** Returns a transport that passes each request and its answer to `tell`. */
export function recording(transport: Transport, tell: (exchange: Exchange) => void): Transport {
  const told = ({ method, path, body: sent }: NodeRequest, status: number, answer: string) => {
    const body = sent instanceof Uint8Array ? new TextDecoder().decode(sent) : sent;
    tell({ method, path, ...(body && { body }), status, answer });
  };
  async function* untilFirstLine(sent: NodeRequest, status: number, chunks: AsyncIterable<string>) {
    let head = "";
    for await (const chunk of chunks) {
      if (!head.includes("\n")) {
        head += chunk;
        if (head.includes("\n") || status !== 200) told(sent, status, head.split("\n")[0] ?? "");
      }
      yield chunk;
    }
    if (head === "" && status !== 200) told(sent, status, "");
  }
  const open = transport.open?.bind(transport);
  const requests = observed(transport, (sent, { status, text }) => {
    if (!sent.isProbe) told(sent, status, text);
  });
  if (!open) return requests;
  return overlaid(requests, {
    async open(sent) {
      const { status, chunks } = await open(sent);
      return { status, chunks: untilFirstLine(sent, status, chunks) };
    },
  });
}
