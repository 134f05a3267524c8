import { CodedError } from "../../../core/errors.ts";
import type { Block, HeaderId } from "../../../model/chain/types.ts";
import type { BlockTree, TreeNode } from "./block-tree.ts";
import type { Snapshot } from "./types.ts";
import type { Verifier } from "./verifier.ts";

/**
 * Rebuilds the tree from disk, even after a crash between records. Blocks were verified before they were written, so
 * only their transactions are applied again. The LIB is restored first, because it must never move back.
 * @throws CodedError NR-NODE-STORE if blocks are missing or don't apply
 */
export function restoreTree(tree: BlockTree, verifier: Verifier, snapshot: Snapshot): void {
  const blocks = new Map(snapshot.blocks.map((block) => [block.id, block]));
  const final = pathTo(snapshot.lib, tree.lib.id, blocks);
  let { lib } = tree;
  for (const block of final) {
    lib = add(tree, verifier, block);
    blocks.delete(block.id);
  }
  tree.moveTo(lib);
  tree.finalise(lib.height);
  for (const block of blocks.values()) {
    if (tree.isLive(block.header.parent)) add(tree, verifier, block);
    else tree.store(block);
  }
  const tip = snapshot.tip === null ? undefined : tree.get(snapshot.tip);
  if (tip && tree.isLive(tip.id)) tree.moveTo(tip);
  for (const id of blocks.keys()) {
    const node = tree.get(id);
    if (node && tree.isLive(id)) tree.consider(node);
  }
}

/** Returns the blocks after `root` up to `target`, oldest first. */
function pathTo(target: HeaderId | null, root: HeaderId, blocks: ReadonlyMap<HeaderId, Block>): Block[] {
  const path: Block[] = [];
  for (let id = target ?? root; id !== root; ) {
    const block = blocks.get(id);
    if (!block) throw damaged(`block ${id} is missing from the finalised chain`);
    path.push(block);
    id = block.header.parent;
  }
  return path.reverse();
}

function add(tree: BlockTree, verifier: Verifier, block: Block): TreeNode {
  const parent = tree.get(block.header.parent);
  if (!parent) throw damaged(`the parent of block ${block.id} is missing`);
  const state = verifier.apply(tree.stateOf(parent), block);
  if ("reason" in state) throw damaged(`block ${block.id} can't be applied to the ledger: ${state.reason}`);
  return tree.add(block, state);
}

function damaged(what: string): CodedError {
  return new CodedError("NR-NODE-STORE", `the node's stored state is damaged: ${what}`, {
    hint: "Delete the node's state file. The node will then fetch the chain from its neighbours again.",
  });
}
