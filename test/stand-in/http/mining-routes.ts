import { fieldElement } from "../config/common.ts";
import { struct } from "../config/decode.ts";
import type { Node } from "../node/node.ts";
import { json } from "./answer.ts";
import { type Request, readBody } from "./input.ts";
import type { Routes } from "./routes.ts";

const REWARD = 1_000;
const TICKET_SLOTS = 100;
const miner = { isOn: false, tickets: 0 };

function switchTo(isOn: boolean) {
  miner.isOn = isOn;
  return json(null);
}

function claim(node: Node, request: Request) {
  const { claim_address: pk } = readBody(request, struct({ claim_address: fieldElement }));
  if (miner.tickets === 0) return json({ tx_hash: null });
  const pool = node.user.sdp.wallet.funding_pk;
  const payment = { ops: [], outputs: [{ value: REWARD * miner.tickets, pk }], change: pool, from: [pool] };
  const fees = { maxFee: 2 ** 64, priorityPercent: 0, priorityUnits: 0 };
  const { ops, hash, proof } = node.wallet.pay({ ...payment, ...fees }, node.chain.tip);
  node.submit({ hash, ops, proofs: [proof] });
  miner.tickets = 0;
  return json({ tx_hash: hash });
}

/**
 * Imitates only the formats of the mining routes: each request finds a winning ticket, and the node's wallet pays the
 * reward.
 */
export const miningRoutes: Routes = {
  "PUT /pow/mining/start": () => switchTo(true),
  "PUT /pow/mining/stop": () => switchTo(false),
  "GET /pow/status": () => {
    const auto_claim = { is_armed: false, tick: { unit: "seconds", value: 10 }, targets: [] };
    return json({ is_mining: miner.isOn, are_rewards_enabled: true, auto_claim });
  },
  "GET /pow/rewards/claimable": () => {
    if (miner.isOn) miner.tickets++;
    return json({ claimable_tickets: miner.tickets, slots_until_expiry: Array(miner.tickets).fill(TICKET_SLOTS) });
  },
  "POST /pow/claim": claim,
};
