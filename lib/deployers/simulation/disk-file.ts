/** Converts between a simulated disk and the file of an embedded node, so that snapshots work on every backend. */
import { existsSync } from "node:fs";
import { Store, type StoreOwner } from "../../nodes/embedded/io/store.ts";
import type { PersistRecord, Snapshot } from "../../nodes/embedded/machine/types.ts";
import { VirtualDisk } from "./virtual-disk.ts";

/** @throws CodedError NR-NODE-STORE */
export function writeDiskFile(disk: VirtualDisk, path: string, owner: StoreOwner): void {
  if (disk.isEmpty) return;
  const store = Store.open(path, owner);
  try {
    store.commit([...recordsOf(disk.read())]);
  } finally {
    store.close();
  }
}

/** @throws CodedError NR-NODE-STORE */
export function readDiskFile(path: string, owner: StoreOwner): VirtualDisk {
  const disk = new VirtualDisk();
  if (!existsSync(path)) return disk;
  const store = Store.open(path, owner);
  try {
    for (const record of recordsOf(store.snapshot())) disk.write(record);
  } finally {
    store.close();
  }
  return disk;
}

function* recordsOf({ lastProposedSlot, blocks, tip, lib, shares, sampled }: Snapshot): Generator<PersistRecord> {
  if (lastProposedSlot >= 0) yield { type: "proposed", slot: lastProposedSlot };
  // Parents come before their children, and the genesis isn't stored.
  const heights = new Map<string, number>();
  for (const block of blocks) {
    const height = (heights.get(block.header.parent) ?? 0) + 1;
    heights.set(block.id, height);
    yield { type: "block", block, height };
  }
  if (tip !== null && lib !== null) yield { type: "tip", tip, lib };
  for (const share of shares) yield { type: "share", share };
  for (const blob of sampled) yield { type: "sampled", blob };
}
