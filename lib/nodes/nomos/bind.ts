import { readFile } from "node:fs/promises";
import { must } from "../../core/errors.ts";
import { type Binding, boundNode } from "../../model/backend/binding.ts";
import type { ChainLedger } from "../../model/node/chain-ledger.ts";
import type { BindContext, BoundNodes, Executable } from "../../model/node/node-program.ts";
import type { Plan, PlannedNode } from "../../model/plan.ts";
import { runsIn } from "../../model/traits.ts";
import { merge } from "../merge.ts";
import { peerId } from "../real/keys.ts";
import { quic } from "../real/network.ts";
import { timeServerFor } from "../real/time.ts";
import { type Tracing, tracingOfNode } from "../real/tracing.ts";
import { nomosLedger } from "./chain-ledger.ts";
import { type Common, createNomosClient } from "./client.ts";
import { machineConfig, samplingDelayConfig } from "./config.ts";
import { CONFIG_FILE, filesOf } from "./files.ts";
import { walletKeys } from "./keys.ts";
import { networkOf } from "./network.ts";
import { UnspentNotes } from "./notes.ts";
import { IN_IMAGES } from "./places.ts";
import type { Installation } from "./program.ts";
import { type ZkSignature, zkSign } from "./proof.ts";
import { REST_MS } from "./restrictions.ts";

/** A plan, and the programs that were found for it. */
interface Prepared {
  readonly plan: Plan;
  readonly installation: Installation;
  readonly tracing: Tracing;
  /** Undefined for the default delay. */
  readonly samplingDelayMs: number | undefined;
  executableOf(node: PlannedNode): Executable;
}

/** Signs the genesis, which contains the nodes' addresses, and returns the nodes at these addresses. */
export async function bindNomos(prepared: Prepared, binding: Binding, context: BindContext): Promise<BoundNodes> {
  const { plan, installation, executableOf, tracing, samplingDelayMs } = prepared;
  const timeServer = await timeServerFor(context);
  const receiver = tracing.metricsUrl === undefined ? await context.receiveMetrics() : null;
  const { genesis, nodes } = networkOf(plan, binding);
  const proofs: ZkSignature[] = [];
  // The proofs run sequentially, because the prover already uses all CPU cores.
  for (const { owners } of genesis.declarants) proofs.push(await zkSign(installation.circuits, genesis.hash, owners));
  // Imported lazily: the curve arithmetic is slow to load, and `plan` doesn't need it.
  const { blobCodeOf } = await import("./blobs.ts");
  const names = new Map([...nodes].map(([name, { keys }]) => [peerId(keys.identity.public), name]));
  const common: Common = {
    notes: new UnspentNotes(genesis.id, genesis.tx.ledger_tx),
    wallets: new Map(walletKeys(plan.wallets.count).map((key) => [key.public, key])),
    nameOf: (peer) => names.get(peer) ?? peer,
    prove: (tx, owners) => zkSign(installation.circuits, tx, owners),
  };
  const { circuits, kzgFile } = runsIn(plan.deployer, "processes") ? installation : IN_IMAGES;
  const sampling = samplingDelayMs === undefined ? undefined : samplingDelayConfig(samplingDelayMs);
  const idOf = (name: string) => peerId(must(nodes.get(name), `the keys of ${name}`).keys.identity.public);
  const addressOf = (name: string) => quic(boundNode(binding, name).host, boundNode(binding, name).peerPort);
  let chainLedger: ChainLedger | undefined;
  return {
    binding,
    genesisId: genesis.id,
    blobCode: blobCodeOf(await readFile(installation.kzgFile)),

    startSettings: ["peers", "downloadFrom", "args", "patch"],

    identityOf(name) {
      const { keys } = must(nodes.get(name), `the keys of ${name}`);
      const address = `${addressOf(name)}/p2p/${idOf(name)}`;
      const blend = { blend: keys.provider.public, blendSigning: keys.identity.public };
      return { peerId: idOf(name), address, keys: { stake: keys.leader.public, ...blend } };
    },

    render(node, _conditions, { peers, downloadFrom = peers && [], args = [], patch: ofStart } = {}) {
      const pushed = tracingOfNode(tracing, node.name, binding.runId, receiver);
      const ofMachine = merge(machineConfig(boundNode(binding, node.name), timeServer, pushed), sampling);
      const dialled = peers && { network: { backend: { initial_peers: peers.map(addressOf) } } };
      const download = downloadFrom && {
        cryptarchia: { network: { bootstrap: { ibd: { peers: downloadFrom.map(idOf) } } } },
      };
      const patch = [dialled, download, node.configPatch, ofStart].reduce(merge, ofMachine);
      const options = { name: node.name, kzgFile, patch, proofs };
      return {
        files: filesOf(plan, binding, options),
        later: { files: filesOf(plan, binding, { ...options, isLate: true }), restMs: REST_MS },
        program: executableOf(node),
        args: [CONFIG_FILE, ...args],
        // Dev mode skips leadership proofs, which take longer than a slot. Other variables would override the
        // configuration, so none are passed on.
        env: { POL_PROOF_DEV_MODE: "true", NOMOS_CIRCUITS: circuits, ...tracing.env },
        state: ["db"],
        // The node hangs on SIGINT, and SIGTERM would be no gentler than SIGKILL.
        stopSignal: "SIGKILL",
      };
    },

    connect: ({ name }, transport) => createNomosClient(name, transport, () => common),
    chainLedger: async () => (chainLedger ??= nomosLedger(common)),
  };
}
