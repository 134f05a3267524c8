import * as v from "valibot";
import { hex32Schema } from "../../../model/chain/json.ts";
import type { Funding } from "../../../model/node/chain-ledger.ts";
import type { NodeRequest, NodeResponse, Transport } from "../../../model/node/node-client.ts";
import { LOGOS_ROUTES } from "../api/routes.ts";
import { observed } from "../files/overlaid.ts";

const json = <T>(schema: v.GenericSchema<unknown, T>) => v.pipe(v.string(), v.parseJson(), schema);
/**
 * Matches only funding requests that don't name a block. A caller that funds a payment at an older block may rightly
 * get notes that are already spent, so such requests aren't checked.
 */
const orderSchema = json(v.object({ tip: v.nullish(v.never()), funding_public_keys: v.array(hex32Schema) }));
const paidSchema = json(v.object({ hash: hex32Schema }));
const opSchema = v.object({ opcode: v.number(), payload: v.object({ inputs: v.optional(v.array(hex32Schema), []) }) });
const fundedSchema = json(v.object({ tip: hex32Schema, funded_tx: v.object({ ops: v.array(opSchema) }) }));

/** Returns a transport that calls `tell` whenever the node's wallet funds a transaction, whoever requested it. */
export function withFundings(node: string, transport: Transport, tell: (funding: Funding) => void): Transport {
  return observed(transport, (sent, response) => {
    const funding = response.status < 300 && !sent.isProbe && fundingIn(node, sent, response);
    if (funding) tell(funding);
  });
}

function fundingIn(node: string, { path, body = "" }: NodeRequest, { text }: NodeResponse): Funding | null {
  if (path !== LOGOS_ROUTES.pay.path && path !== LOGOS_ROUTES.fund.path) return null;
  const asked = typeof body === "string" ? body : new TextDecoder().decode(body);
  if (path === LOGOS_ROUTES.pay.path) {
    const [order, paid] = [v.safeParse(orderSchema, asked), v.safeParse(paidSchema, text)];
    if (!order.success || !paid.success) return null;
    return { node, type: "submitted", tx: paid.output.hash, payers: order.output.funding_public_keys };
  }
  const funded = v.safeParse(fundedSchema, text);
  if (!funded.success) return null;
  const { tip, funded_tx } = funded.output;
  const inputs = funded_tx.ops.flatMap(({ opcode, payload }) => (opcode === 0 ? payload.inputs : []));
  // Report only the inputs that the node's wallet chose, without the notes that the caller supplied itself.
  return { node, type: "chosen", tip, inputs: inputs.filter((id) => !asked.includes(id)) };
}
