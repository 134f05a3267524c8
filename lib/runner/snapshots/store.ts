import { join, resolve } from "node:path";
import { CodedError, must } from "../../core/errors.ts";
import { foldLives, lastStored } from "../../expectations/chain-rules/facts.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { readSnapshot } from "../../host/snapshots/read-snapshot.ts";
import { genesisOf } from "../../model/node/node-kind.ts";
import { networkOfPlan, SNAPSHOT_FORMAT, type SnapshotStore, type StoredSnapshot } from "../../model/snapshot.ts";
import { currentSlot, type Network, type Run } from "../run.ts";
import { type StateSource, unpackState, writeSnapshot } from "./archives.ts";

/** Creates the object that saves and restores snapshots, for a run whose backend and nodes support them. */
export function snapshotStore(run: Run, network: Network): SnapshotStore {
  const store = plainStore(run, network);
  const { outside } = run;
  let last: Promise<unknown> = Promise.resolve();
  // In a simulation, run file operations one at a time, because real I/O would otherwise finish in a random order.
  const inTurn = <T>(work: () => Promise<T>): Promise<T> => {
    const turn = outside ? outside(() => last.then(work)) : work();
    last = Promise.allSettled([last, turn]);
    return turn;
  };
  run.teardown.pushWork("the work on snapshots", async () => void (await last));
  return {
    save: (...args) => inTurn(() => store.save(...args)),
    open: (path) => inTurn(() => store.open(path)),
    restore: (...args) => inTurn(() => store.restore(...args)),
  };
}

function plainStore(run: Run, network: Network): SnapshotStore {
  const { deployer, folder, nodeKind, plan, recorder } = run;
  const { binding, genesisId } = network.access;
  const states = must(network.cluster.states, "the nodes' states");
  const genesis = genesisId ?? genesisOf(nodeKind, plan).id;
  const { version, proofs } = must(run.program(), "the nodes' program");

  const storedBy = (node: string) => {
    const storesWithinMs = nodeKind.chain?.protocol?.storesWithinMs;
    const life = foldLives(recorder.events).findLast((one) => one.node === node);
    const view = life && storesWithinMs !== undefined && lastStored(life, storesWithinMs);
    return view && { height: view.height, lib: view.lib, libHeight: view.libHeight };
  };

  const sourceOf = (node: string): StateSource => {
    const own = recorder.events
      .filter((event) => event.type === "chain.view" || event.type === "node.restored")
      .filter((event) => event.node === node);
    const walletOf = own.findLast((event) => event.type === "node.restored")?.walletOf;
    const height = own.at(-1)?.height ?? 0;
    const last = own.at(-1);
    const stored = last?.type === "node.restored" ? last.stored : storedBy(node);
    return {
      node,
      height,
      ...(stored && { stored }),
      ...(walletOf && { walletOf }),
      copyTo: (copy) => states.save(node, copy),
    };
  };

  return {
    async save(name, nodes, to) {
      const slot = Math.max(0, currentSlot(run, network));
      const chain = {
        id: binding.chainId ?? binding.runId,
        genesis,
        startMs: deployer.simulate ? null : binding.chainStartMs,
        slot,
        ...(binding.firstStartMs !== undefined && { firstStartMs: binding.firstStartMs }),
      };
      const privateNotes = network.access
        .privateNotes?.()
        .map((note) => ({ ...note, knownTo: note.knownTo.filter((node) => nodes.includes(node)) }));
      const saved = await writeSnapshot(
        to === undefined ? join(folder.path, "snapshots", name) : resolve(to),
        {
          v: SNAPSHOT_FORMAT,
          name,
          nodeKind: nodeKind.name,
          version,
          ...(proofs && { proofs }),
          network: networkOfPlan(plan),
          chain,
          ...(privateNotes && { privateNotes }),
        },
        nodes.map(sourceOf),
      );
      // Record a relative path, because the run folder's path would make identical simulations differ.
      const path = to ?? `snapshots/${name}`;
      recorder.emit("snapshot.saved", { name, path, nodes: saved.manifest.states.map(({ node }) => node) });
      return saved;
    },

    async open(path) {
      const snapshot = readSnapshot(path);
      checkGenesis(snapshot, genesis);
      return snapshot;
    },

    async restore(node, snapshot, of) {
      using work = temporaryFolder(".restoring-", folder.path);
      await states.restore(node, await unpackState(snapshot, { of, node }, nodeKind.program, work.path));
      recordRestored(run, node, snapshot, of);
    },
  };
}

export function recordRestored(
  { nodeKind, recorder }: Run,
  node: string,
  { manifest }: StoredSnapshot,
  of: string,
): void {
  const {
    height,
    stored,
    walletOf = of,
  } = must(
    manifest.states.find((state) => state.node === of),
    `the state of ${of}`,
  );
  const isForeign = nodeKind.program.snapshots?.holdsWallet && walletOf !== node;
  recorder.emit("node.restored", {
    node,
    snapshot: manifest.name,
    of,
    height,
    ...(stored && { stored }),
    ...(isForeign && { walletOf }),
  });
  if (!stored && height > 0) {
    const text = `the run can't check that ${node} loads its saved chain, because the snapshot ${manifest.name} doesn't record what ${of} had stored; if an older nomos-run saved it, save it again`;
    recorder.emit("warning", { text });
  }
  if (!isForeign) return;
  const text = `${node} will follow the chain but make no blocks, because its state has the notes of ${walletOf} and not its own stake`;
  recorder.emit("warning", { text });
}

/**
 * Checks that a snapshot has this network's genesis. A real node would silently continue whichever chain it finds in
 * its state.
 */
export function checkGenesis({ path, manifest: { chain } }: StoredSnapshot, genesis: string): void {
  if (chain.genesis === genesis) return;
  const message = `the snapshot ${path} has the genesis ${chain.genesis}, but this network has ${genesis}`;
  throw new CodedError("NR-SNAPSHOT-FIT", message, {
    hint: "Start the run from it, with fromSnapshot or --snapshot, and with the versions of nomos-run and the nodes that saved it.",
  });
}
