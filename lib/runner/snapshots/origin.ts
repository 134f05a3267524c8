import { digestOf } from "../../core/canonical-json.ts";
import { CodedError, must } from "../../core/errors.ts";
import { unspentOf } from "../../deployers/attached/found-chain.ts";
import { temporaryFolder } from "../../host/files/temporary-folder.ts";
import { readSnapshot } from "../../host/snapshots/read-snapshot.ts";
import type { Binding } from "../../model/backend/binding.ts";
import { genesisOf } from "../../model/node/node-kind.ts";
import type { PreparedNodes } from "../../model/node/node-program.ts";
import type { Plan } from "../../model/plan.ts";
import type { Manifest } from "../../model/snapshot.ts";
import type { Network, Run } from "../run.ts";
import { unpackState } from "./archives.ts";
import { startAfter } from "./chain-start.ts";
import { checkGenesis, recordRestored } from "./store.ts";

/** The snapshot that a run starts from. */
export interface Origin {
  readonly manifest: Manifest;
  /** The unpacked state of each node that the snapshot has. */
  readonly states: ReadonlyMap<string, string>;
  /** Returns the run's addresses and start time, adjusted to the saved chain. */
  bind(reserved: Binding, nodes: PreparedNodes): Binding;
  /** Checks that the nodes will get the saved genesis, and records which state each gets. */
  confirm(genesis: string): void;
}

/** Unpacks the plan's snapshot, before any node is started. @throws CodedError NR-SNAPSHOT-* */
export async function openOrigin(run: Run, planned: NonNullable<Plan["snapshot"]>): Promise<Origin> {
  const { deployer, folder, nodeKind, plan, teardown } = run;
  const snapshot = readSnapshot(planned.path);
  const { manifest } = snapshot;
  if (digestOf(manifest) !== planned.digest) {
    throw new CodedError("NR-SNAPSHOT-FIT", `the snapshot ${planned.path} was replaced after the plan was made`, {
      hint: "Run the scenario file again.",
    });
  }
  const work = temporaryFolder(".restoring-", folder.path);
  teardown.pushWork("the unpacked snapshot", async () => work[Symbol.dispose]());
  const states = new Map<string, string>();
  for (const { node } of manifest.states) {
    run.signal.throwIfAborted();
    states.set(node, await unpackState(snapshot, { of: node, node }, nodeKind.program, work.path));
  }
  return {
    manifest,
    states,
    bind(reserved, { keepsChainStart = false }) {
      const { warning, ...start } = startAfter(manifest, plan, nodeKind, {
        nowMs: run.wallAtStart + run.clock.now(),
        keepsChainStart,
        isSimulated: deployer.simulate !== undefined,
      });
      if (warning) run.recorder.emit("warning", { text: warning });
      return { ...reserved, chainId: manifest.chain.id, ...start };
    },
    confirm(genesis) {
      checkGenesis(snapshot, genesis);
      for (const node of states.keys()) recordRestored(run, node, snapshot, node);
    },
  };
}

/** Updates the workloads' wallets to their unspent notes, because their genesis notes may already be spent. */
export async function withUnspentNotes({ nodeKind, plan, signal }: Run, network: Network): Promise<Network> {
  if (network.wallets.length === 0) return network;
  const { client } = must(network.cluster.running()[0], "a running node");
  return { ...network, wallets: await unspentOf(network.wallets, genesisOf(nodeKind, plan), client, signal) };
}
