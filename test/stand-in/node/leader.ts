import { buildBlock } from "../chain/build.ts";
import { draw } from "../chain/lottery.ts";
import { isChanged } from "../command/formats.ts";
import type { Node } from "./node.ts";

const TARGET = "logos_blockchain_chain_leader_service";
/** The real node looks for a longer chain if its tip is older than this. */
const LAG_SLOTS = 9;
const POLL_SLOTS = 3;

/** Takes part in the lottery of each slot, and proposes a block if it wins. */
export function lead(node: Node): void {
  const { rules } = node.chain;
  let last = rules.slotAt(Date.now());
  const next = () => {
    const wait = rules.startMs + (last + 1) * rules.slotMs - Date.now() - rules.offsetMs;
    setTimeout(
      () => {
        const slot = rules.slotAt(Date.now());
        if (slot > last) onSlot(node, slot);
        last = Math.max(last, slot);
        next();
      },
      // Wait at most one slot, because the clock may be adjusted during the wait.
      Math.min(rules.slotMs, Math.max(1, wait)),
    );
  };
  next();
}

function onSlot(node: Node, slot: number): void {
  const { tip } = node.chain;
  if (slot - tip.slot > LAG_SLOTS && slot % POLL_SLOTS === 0) node.sync.poll();
  if (slot <= tip.slot) return;
  const note = draw(tip, slot, node.wallet.keys, node.chain.rules, node.chain.genesis.id);
  if (note) propose(node, slot, note);
}

function propose(node: Node, slot: number, note: string): void {
  const { chain, mempool, log } = node;
  const { chosen, removed } = chain.choose(chain.tip, slot, mempool.waiting.values());
  mempool.remove(removed);
  for (const { hash } of removed) log.debug("chain::service", `removed transaction ${hash}`);
  const owner = chain.tip.ledger.notes.get(note)?.pk;
  const [keyId = ""] = Object.entries(node.user.wallet.known_keys).find(([, key]) => key === owner) ?? [];
  const block = buildBlock(chain.tip, slot, note, chosen, node.user.kms.backend.keys[keyId]?.secret);
  const counts = `${chosen.length} transactions (${removed.length} removed)`;
  log.info(
    TARGET,
    `${isChanged("proposal-line") ? "made" : "proposed"} block HeaderId(${block.header.id}) with ${counts}`,
  );
  const reason = chain.add(block);
  if (reason) return log.error(TARGET, `failed to add the own block: ${reason}`);
  node.peers.broadcast({ type: "block", block });
}
