import { readFile } from "node:fs/promises";
import { NO_GENESIS } from "../../chain/genesis.ts";
import { must } from "../../core/errors.ts";
import { type Binding, boundNode } from "../../model/binding.ts";
import type { BlobCode, MetricsUrlOf, NodeKind } from "../../model/node-kind.ts";
import type { PlannedNode } from "../../model/plan.ts";
import { readEnvironment } from "../../plan/environment.ts";
import { merge } from "../merge.ts";
import { peerId } from "../real/keys.ts";
import { timeServerFor } from "../real/time.ts";
import { type Tracing, tracingOf } from "../real/tracing.ts";
import { type Common, createNomosClient } from "./client.ts";
import { machineConfig } from "./config.ts";
import { CONFIG_FILE, filesOf } from "./files.ts";
import { nodeKeys, walletKeys } from "./keys.ts";
import { identityOf, networkOf } from "./network.ts";
import { NoteBook } from "./notes.ts";
import { IN_IMAGES } from "./places.ts";
import { findInstallation, type Installation } from "./program.ts";
import { type ZkSignature, zkSign } from "./proof.ts";
import { nomosObjections, nomosWarnings } from "./restrictions.ts";
import { CHUNK } from "./shares.ts";

/**
 * How long a node must stay down. Peers keep a dead connection for up to 15 seconds. If the node returns sooner, they
 * don't resend their subscriptions, so its blocks reach nobody.
 */
const REST_MS = 17_000;

/**
 * Creates the node kind for `nomos-node` and `nomos-executor`, the real nodes of December 2025.
 * @param env only read when a run starts, because planning doesn't need the programs
 * @param path the path of `nomos-node`; by default it is taken from the environment
 */
export function createNomosKind(env: Readonly<Record<string, string | undefined>>, path?: string): NodeKind {
  let prepared: (Installation & { readonly tracing: Tracing }) | undefined;
  const found = () => must(prepared, "the node programs");
  const programOf = ({ name, role }: PlannedNode) => must(found().programs.get(role), `the program of ${name}`);
  const proofs = new WeakMap<Binding, readonly ZkSignature[]>();
  let common: Common | undefined;
  let blobCode: BlobCode | undefined;
  let timeServer: string | null = null;
  let receiver: MetricsUrlOf | null = null;
  return {
    name: "nomos",
    // Link faults aren't supported: in a test, a node never reconnected after a partition of 8 s.
    capabilities: ["node.restart", "node.stop", "node.kill", "node.pause", "disk.wipe", "node.join"],
    // Peers drop a connection after ten seconds of silence, and neither side reconnects.
    longestSilenceMs: 8_000,
    predictableMessageIds: false,
    pushesMetrics: true,
    slotStepMs: 1_000,
    blobStep: CHUNK,
    consensus: { slotMs: 2_000, k: 10, f: 0.9, tieBreak: "first-seen" },
    objections: nomosObjections,
    warnings: nomosWarnings,

    async prepare(plan, runId, run) {
      const environment = readEnvironment(env);
      const tracing = tracingOf(environment, plan);
      const { testnetImage: name, ...values } = environment.values;
      const settings = {
        validator: path ?? values.validatorBinary,
        executor: values.executorBinary,
        circuits: values.circuitsFolder,
        kzgFile: values.kzgFile,
        bundle: values.binariesTar,
        revision: values.nodeRevision,
        image: plan.deployer === "local" || path !== undefined || name === undefined ? undefined : { name, runId, run },
      };
      const roles = new Set(plan.topology.nodes.map(({ role }) => role));
      prepared = { ...(await findInstallation(settings, env, roles)), tracing };
    },

    programOf,

    async bind(plan, binding, context) {
      timeServer = await timeServerFor(context);
      receiver = found().tracing.metricsUrl === undefined ? await context.receiveMetrics() : null;
      const { genesis, nodes } = networkOf(plan, binding);
      const made: ZkSignature[] = [];
      // The proofs run sequentially, because the prover already uses all CPU cores.
      for (const { owners } of genesis.declarants) made.push(await zkSign(found().circuits, genesis.hash, owners));
      proofs.set(binding, made);
      // Imported lazily: the curve arithmetic is slow to load, and `plan` doesn't need it.
      const { blobCodeOf } = await import("./blobs.ts");
      blobCode = blobCodeOf(await readFile(found().kzgFile));
      const names = new Map([...nodes].map(([name, { keys }]) => [peerId(keys.identity.public), name]));
      common = {
        notes: new NoteBook(genesis.id, genesis.tx.ledger_tx),
        wallets: new Map(walletKeys(plan.wallets.count).map((key) => [key.public, key])),
        nameOf: (peer) => names.get(peer) ?? peer,
        prove: (tx, owners) => zkSign(found().circuits, tx, owners),
      };
    },

    occupancy,
    da: () => null,
    blobCode: () => must(blobCode, "the blob encoding"),
    genesis: () => NO_GENESIS,
    genesisId: (plan, binding) => networkOf(plan, binding).genesis.id,
    keptWallets: ({ seed, wallets }) => ({
      keys: walletKeys(wallets.count).map((key) => key.public),
      messages: Number.POSITIVE_INFINITY,
      serveLaterRuns: false,
      payerOf: (name) => nodeKeys(identityOf(seed, name)).leader.public,
    }),

    render({ plan, binding, node }) {
      const { tracing } = found();
      const { circuits, kzgFile } = plan.deployer === "local" ? found() : IN_IMAGES;
      const ofMachine = machineConfig(boundNode(binding, node.name), timeServer, {
        ...tracing,
        ...(receiver && { metricsUrl: receiver(node.name) }),
      });
      const patch = merge(ofMachine, node.configPatch);
      const options = { name: node.name, kzgFile, patch, proofs: must(proofs.get(binding), "the genesis proofs") };
      return {
        files: filesOf(plan, binding, options),
        later: { files: filesOf(plan, binding, { ...options, isLate: true }), restMs: REST_MS },
        program: programOf(node),
        args: [CONFIG_FILE],
        // Dev mode skips leadership proofs, which take longer than a slot. Other variables would override the
        // configuration, so none are passed on.
        env: { POL_PROOF_DEV_MODE: "true", NOMOS_CIRCUITS: circuits, ...tracing.env },
        state: ["db"],
        // The node hangs on SIGINT, and SIGTERM would be no gentler than SIGKILL.
        stopSignal: "SIGKILL",
      };
    },

    connect: ({ name }, transport) => createNomosClient(name, transport, () => must(common, "the network")),
  };
}

/** Models the nodes' lottery, which approximates a note's chance of winning by the first two terms of its series. */
function occupancy({ f }: { readonly f: number }, alive: readonly number[], total: number): number {
  const nobody = alive.reduce((left, stake) => {
    const x = (-Math.log(1 - f) * stake) / total;
    const chance = x - x ** 2 / 2;
    // The node computes in a finite field, so a negative threshold wraps around.
    return left * (1 - (chance - Math.floor(chance)));
  }, 1);
  return 1 - nobody;
}
