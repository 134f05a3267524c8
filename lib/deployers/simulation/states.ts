import { join } from "node:path";
import type { NodeStates } from "../../model/backend/cluster.ts";
import type { HeaderId } from "../../model/chain/types.ts";
import { STORE_FILE } from "../../nodes/embedded/render.ts";
import type { SimulatedNode } from "./simulated-node.ts";
import type { VirtualNetwork } from "./virtual-network.ts";

/** Copies simulated disks to and from real files. The caller must stop the virtual time meanwhile. */
export function simulatedStates(
  network: VirtualNetwork,
  genesis: HeaderId,
  member: (name: string) => SimulatedNode,
): NodeStates {
  // Imported on demand, because SQLite is slow to load.
  const files = () => import("./disk-file.ts");
  return {
    save: (name, folder) =>
      member(name).whileStopped("save", async () => {
        (await files()).writeDiskFile(network.diskOf(name), join(folder, STORE_FILE), { name, genesis });
      }),
    restore: (name, folder) =>
      member(name).whileStopped("restore", async () => {
        network.wipe(name, (await files()).readDiskFile(join(folder, STORE_FILE), { name, genesis }));
      }),
  };
}
