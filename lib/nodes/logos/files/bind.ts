import { must } from "../../../core/errors.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import { hasTrait } from "../../../expectations/built-in.ts";
import { systemClock } from "../../../host/machine/system-clock.ts";
import { type Binding, boundNode } from "../../../model/backend/binding.ts";
import type { RunningNode } from "../../../model/backend/cluster.ts";
import type { Json } from "../../../model/json.ts";
import type { ChainLedger, Funding } from "../../../model/node/chain-ledger.ts";
import type { CallOptions } from "../../../model/node/node-client.ts";
import type { BindContext, BoundNodes } from "../../../model/node/node-program.ts";
import type { Plan } from "../../../model/plan.ts";
import { programOf } from "../../../model/programs.ts";
import { merge } from "../../merge.ts";
import { peerId } from "../../real/keys.ts";
import { quic } from "../../real/network.ts";
import { timeServerFor } from "../../real/time.ts";
import { type Tracing, tracingOfNode } from "../../real/tracing.ts";
import { createLogosClient } from "../api/client.ts";
import { correctedIds, feeMismatch, ledgerMismatch, providersMismatch, timeMismatch } from "../api/read-back.ts";
import { watchForms } from "../api/request-forms.ts";
import { type Build, labelOf } from "../builds.ts";
import { logosLedger } from "../chain-ledger.ts";
import { isAbleTo, isWhole } from "../dialect.ts";
import { type NodeKeys, nodeKeys } from "../keys.ts";
import { Leaders } from "../leaders.ts";
import { addressOf, blendAddressOf, dialConfig, downloadConfig, isConfined, peeringConfig } from "../peering.ts";
import { patchesGas, patchesGenesis } from "../protocol.ts";
import { withFundings } from "../transactions/fundings.ts";
import { watchingWallet } from "../transactions/late-wallet.ts";
import { parseYaml } from "../unknown/document.ts";
import { clockConfig, machineConfig } from "./config.ts";
import { START, USER_FILE } from "./files.ts";
import { keptBy } from "./overlaid.ts";
import { returnConfig, timersConfig } from "./settings.ts";

/** A plan, and the programs that were found for it. */
interface Prepared {
  readonly plan: Plan;
  readonly builds: readonly Build[];
  readonly tracing: Tracing;
}

/** Starts the runner's own services for the nodes, and returns the nodes with their addresses filled in. */
export async function bindLogos(prepared: Prepared, binding: Binding, context: BindContext): Promise<BoundNodes> {
  const { plan, builds, tracing } = prepared;
  const defined = await Promise.all(builds.map(async (build) => ({ build, chain: await build.define(plan, binding) })));
  const first = must(defined[0], "the first program");
  const { genesisId, startMs } = first.chain;
  const timeServer = await timeServerFor(context);
  const pushes = builds.some(({ metricsForm }) => metricsForm !== null);
  const receiver = tracing.metricsUrl === undefined && pushes ? await context.receiveMetrics() : null;
  const confined = isConfined(plan, binding);
  const late = new Set(plan.topology.nodes.flatMap(({ name, joinsLate }) => (joinsLate ? [name] : [])));
  // Checks ask for the identities again and again, and each derivation takes milliseconds.
  const derived = new Map<string, NodeKeys>();
  const keysOf = (name: string) =>
    getOrMake(derived, name, () => nodeKeys(plan.seed, name, first.build.dialect.notes.keyRule));
  const idOf = (name: string) => peerId(keysOf(name).peer.public);
  const fullAddress = (name: string) => {
    const { host, peerPort } = boundNode(binding, name);
    return `${quic(host, peerPort)}/p2p/${idOf(name)}`;
  };
  let chainLedger: ChainLedger | undefined;
  const listeners: ((funding: Funding) => void)[] = [];
  const onFunded = (listener: (funding: Funding) => void) => void listeners.push(listener);
  const tell = (said: Funding) => {
    const funding = keeper && said.type === "chosen" ? { ...said, inputs: said.inputs.map(keeper.noteOf) } : said;
    for (const listener of listeners) listener(funding);
  };
  /** The build with which each node was last started. */
  const running = new Map<string, Build>();
  const watch = watchForms(context);
  const declarationIds = new Map<string, string>();
  const timed = startMs === undefined ? binding : { ...binding, chainStartMs: startMs };
  const dialects = builds.map(({ dialect }) => dialect);
  const chainLedgerOf = () =>
    (chainLedger ??= logosLedger({ plan, dialect: first.build.dialect, dialects, chain: first.chain, onFunded }));
  const { notes } = first.build.dialect;
  const keeper = notes.keep?.({
    plan,
    deployment: parseYaml(first.chain.deployment, "the deployment file"),
    genesisId: first.chain.genesisId,
    clock: context.clock ?? systemClock,
    saved: context.snapshot?.privateNotes ?? [],
  });
  // A start from a snapshot counts as a wipe, but the node keeps what its wallet knew.
  const wipes = new Map(context.snapshot?.states.map(({ node }) => [node, 1]));
  for (const { name } of context.snapshot ? plan.topology.nodes : []) if (!wipes.has(name)) keeper?.forget(name);
  let leaders: Leaders | undefined;
  const leadersOf = () => {
    const minted = () => chainLedgerOf().genesis.flatMap((one) => (one.type === "mint" ? one.outputs : []));
    return (leaders ??= new Leaders(plan, first.build.dialect.notes.keyRule, minted()));
  };

  const readBack: BoundNodes["readBack"] = async (node, isAtGenesis, call) => {
    // If the node's time can't be read, check the ledger before throwing that error, so that the error doesn't hide a
    // mismatch in the ledger.
    const time = timeMismatch(node, plan, { ...timed, isAtGenesis }, call, context.wallNow);
    return (await time.catch(() => null)) ?? (await readLedger(node, isAtGenesis, call)) ?? (await time);
  };
  const readLedger: NonNullable<BoundNodes["readBack"]> = async (node, isAtGenesis, call) => {
    const { name } = node.planned;
    const { chain } = defined.find(({ build }) => build === running.get(name)) ?? first;
    if (chain.namesDeclarationIds) {
      const fileOf = (one: string) => String(chain.filesOf(one).find(({ path }) => path === USER_FILE)?.content);
      for (const [provider, id] of await correctedIds(node, plan, fileOf, call)) declarationIds.set(provider, id);
    }
    if (!isAtGenesis) return null;
    const written = { chainLedger: chainLedgerOf(), knowsIds: genesisId !== null };
    return (
      (await ledgerMismatch(node, plan, written, call)) ??
      (await providersMismatch(node, plan, call)) ??
      (await readFee(node, call))
    );
  };
  /** For each build, the one node that is asked for a fee quote. A quote costs a proof, so no other node is asked. */
  const quoting = new Map<Build | undefined, string>();
  const readFee = async (node: RunningNode, call: CallOptions) => {
    const { name } = node.planned;
    if (patchesGas(plan) || getOrMake(quoting, running.get(name), () => name) !== name) return null;
    const key = nodeKeys(plan.seed, name, first.build.dialect.notes.keyRule).fees.public;
    const areFeesJudged = genesisId !== null && plan.expectations.some(hasTrait("judgesFees"));
    return await feeMismatch(node, plan, { key, areFeesJudged }, call);
  };

  return {
    binding: timed,
    ...(plan.nodeFiles === undefined && !patchesGenesis(plan) && { readBack }),
    genesisId,
    revision: () => declarationIds.size,
    ...(keeper && { privateNotes: keeper.save }),
    // User-supplied node files bring their own keys.
    ...(plan.nodeFiles === undefined && { leadersOf: (block) => leadersOf().of(block) }),

    startSettings: ["peers", "downloadFrom", "args", "patch", "program"],

    identityOf(name) {
      const { stake, fees, blend, blendSigning } = keysOf(name);
      const keys = { stake: stake.public, fees: fees.public, blend: blend.public, blendSigning: blendSigning.public };
      const blendAddress = blendAddressOf(boundNode(binding, name));
      return { peerId: idOf(name), address: fullAddress(name), blendAddress, keys };
    },

    // Tell the run how to reconnect nodes if they can't find their peers by themselves. For example, a node that a step
    // started without peers has nobody to dial after a restart.
    ...((confined || plan.topology.startedBySteps) && {
      contactOf: (node, neighbour) => ({ id: idOf(neighbour), address: addressOf(binding, node, neighbour) }),
    }),

    render(node, _conditions, settings = {}) {
      const { name, neighbours, configPatch } = node;
      const { peers, downloadFrom, args = [], patch } = settings;
      const program = programOf(plan, node, settings);
      const { build, chain } = defined.find((one) => one.build.named?.name === program?.name) ?? first;
      const { dialect: before } = running.get(name) ?? build;
      if (before.stateVersion !== build.dialect.stateVersion) context.events?.emit("node.wiped", { node: name });
      running.set(name, build);
      const patches = [configPatch, program?.configPatch, patch].reduce<Json>(merge, {});
      if (JSON.stringify(patches).includes('"kms"')) leadersOf().notePatch(name, JSON.stringify(patches));
      keeper?.notePatch(name, patches);
      const bound = boundNode(binding, name);
      const pushed = tracingOfNode(tracing, name, binding.runId, receiver);
      const server = bound.timeServer ?? timeServer;
      const varied = plan.chain?.settings ?? {};
      const machine = merge(machineConfig(bound, server, pushed, build), clockConfig(server, build));
      const own = merge(machine, timersConfig(varied, build.dialect));
      const returning = returnConfig(varied, build.dialect, (peers ?? neighbours).map(idOf), settings.isImpatient);
      const id = chain.namesDeclarationIds && declarationIds.get(name);
      const declared = id ? { sdp: { declaration_id: id } } : undefined;
      const files = (dialled: readonly string[], ofStart?: Json) => {
        const peering = confined
          ? peeringConfig(build.dialect, binding, name, dialled)
          : peers && dialConfig(peers.map(fullAddress));
        const download = downloadFrom && downloadConfig(downloadFrom.map(idOf));
        return chain.filesOf(
          name,
          [ofStart, declared, peering, download, configPatch, program?.configPatch, patch].reduce(merge, own),
        );
      };
      const dialled = peers ?? neighbours.filter((peer) => !late.has(peer));
      // If nodes can't discover peers, a restarted node gets no addresses to dial. Instead, the run reconnects it once
      // its neighbours have noticed that it was gone.
      const isDialled = confined && !peers && !downloadFrom;
      return {
        files: files(dialled),
        ...((isDialled || returning) && { later: { files: files(isDialled ? [] : dialled, returning), restMs: 0 } }),
        program: build.executable,
        ...(build.named && { build: build.named }),
        args: [...START, ...args],
        // Pass nothing else: many variables, such as LOG_LEVEL and HTTP_HOST, would override the configuration.
        env: tracing.env,
        state: ["state"],
        stopSignal: "SIGINT",
      };
    },

    connect({ name }, transport) {
      const speaker = () => {
        const build = running.get(name) ?? first.build;
        const { dialect } = build;
        // Since release 0.2.1, a node's 404 for a missing item has a body that explains it. Don't rely on that for an
        // unknown build that only has that release's file format.
        return {
          label: labelOf(build),
          explains404:
            !isWhole(dialect) ||
            isAbleTo(dialect, "uncles") ||
            (isAbleTo(dialect, "fees") && build.treatedAs === undefined),
        };
      };
      const wiped = (keeper && context.wipesOf?.(name)) ?? 0;
      if (wiped > (wipes.get(name) ?? 0)) keeper?.forget(name);
      wipes.set(name, wiped);
      const counted = watchingWallet(transport, () => context.events?.emit("wallet.behind", { node: name }));
      const watched = watch(withFundings(name, counted, tell), name, speaker);
      return createLogosClient(name, keptBy(keeper, name, watched), idOf(name));
    },

    chainLedger: async () => chainLedgerOf(),
  };
}
