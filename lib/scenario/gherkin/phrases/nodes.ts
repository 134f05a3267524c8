import { must } from "../../../core/errors.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import { type Cast, known, NODE_WALLETS } from "../cast.ts";
import { accountName } from "../network.ts";
import { type Action, acting, type Phrase, planning, whole } from "../phrase.ts";
import { within, wrongSentence } from "../sentence.ts";
import type { Stage } from "../stage.ts";

export const WALLET_COLUMNS = ["node_name", "account_index", "wallet_name", "connected_to"] as const;

export const NODE_PHRASES: readonly Phrase[] = [
  planning("I start node {string}", (cast, name) => start(cast, name, [])),
  planning("I start peer node {string} connected to node {node}", (cast, name, peer) => start(cast, name, [peer])),
  planning("I start peer node {string} connected to node {node} and node {node}", (cast, name, ...peers) =>
    start(cast, name, peers),
  ),
  planning("I immediate start node {string}", (cast, name) => start(cast, name, [], false)),
  planning("I immediate start peer node {string} connected to node {node}", (cast, name, peer) =>
    start(cast, name, [peer], false),
  ),
  planning("I immediate start peer node {string} connected to node {node} and node {node}", (cast, name, ...peers) =>
    start(cast, name, peers, false),
  ),
  planning("I start node {string} to be ready between {int} and {int} seconds", (cast, name, least, most) =>
    timed(start(cast, name, []), least, most),
  ),
  planning(
    "I start peer node {string} connected to node {node} to be ready between {int} and {int} seconds",
    (cast, name, peer, least, most) => timed(start(cast, name, [peer]), least, most),
  ),
  planning("I start nodes with wallet resources:", (cast) => startTable(cast, true)),

  acting("I connect node {node} to node {node} at runtime", (_, node, peer) => node.connect(peer)),
  acting("node {node} has at least {int} peers within {int} seconds", ({ steps }, node, count, seconds) =>
    steps.expect(node).toHavePeers(count, within(seconds)),
  ),
  acting("I wait for all nodes to be responsive in {int} seconds", async (stage, seconds) => {
    const answer = (node: ReturnType<Stage["node"]>) =>
      stage.steps
        .expect(() => node.get("/network/info"), `the answer of ${stage.nameOf(node)}`)
        .toBeTruthy(within(seconds));
    await Promise.all(stage.all().map(answer));
  }),
  acting("I restart node {node}", (_, node) => (node.shouldRun ? node.restart() : node.start())),
  acting("I stop node {node}", (_, node) => node.stop()),
  planning("I stop all nodes", stopAll),

  planning("I create a snapshot {string} of node {node}", (cast, name, node) => save(cast, name, [node])),
  planning("I create a snapshot {string} of all nodes", (cast, name) => save(cast, name, [...cast.members])),
  planning("I will create a snapshot {string} of all nodes when stopping", (cast, name) => {
    cast.snapshotAtStop = name;
  }),
  planning("I will initialize started nodes from snapshot {string} source node {string}", (cast, snapshot, node) => {
    known("snapshot", snapshot, [...cast.snapshots.keys()]);
    known("saved node", node, cast.snapshots.get(snapshot) ?? []);
    cast.starts.from = { snapshot, node };
  }),

  planning("I k8s-manually start node {string}", (cast, name) => start(cast, name, [], false)),
  planning("I k8s-manually start node {string} connected to node {node}", (cast, name, peer) =>
    start(cast, name, [peer], false),
  ),
  planning("I k8s-manually start nodes with wallet resources:", (cast) => startTable(cast, false)),
  acting("k8s manual node {node} has at least {int} peers within {int} seconds", ({ steps }, node, count, seconds) =>
    steps.expect(node).toHavePeers(count, within(seconds)),
  ),
  planning("I stop all k8s manual nodes", stopAll),
];

/**
 * Declares a node, and returns the action that starts it.
 * @param waits false if the step ends as soon as the node answers
 */
function start(cast: Cast, name: string, peerNames: readonly string[], waits = true): Action {
  const { downloads, onlineSeconds, patch, from } = cast.starts;
  const isNew = !cast.nodes.includes(name);
  checkStart(cast, name, isNew);
  if (isNew) cast.nodes.push(name);
  if (isNew && patch) cast.patches.set(cast.nodes.length - 1, patch);
  cast.members.add(name);
  for (const [role, own] of Object.entries(NODE_WALLETS))
    cast.wallets.set(`${name}_WALLET_${role}`, { node: name, own });
  return async (stage) => {
    const node = stage.node(name);
    const peers = peerNames.map((peer) => stage.node(peer));
    if (from) await node.restore(must(stage.snapshots.get(from.snapshot), "the snapshot").of(stage.node(from.node)));
    const sources = downloads && peers.length > 0 && { downloadFrom: peers };
    const changes = { ...(!isNew && patch?.value), ...autoClaimOf(stage, name) };
    await node.start({ peers, ...sources, ...(Object.keys(changes).length > 0 && { patch: changes }) });
    // Other nodes download the chain from a node that has no peers, so always wait for such a node to be online.
    if (waits && (peers.length === 0 || onlineSeconds !== undefined)) {
      await stage.steps.expect(node).toBeOnline(onlineSeconds === undefined ? {} : within(onlineSeconds));
    }
    for (const early of isNew ? afterStart(cast) : []) if (early.node === name) await early.action(stage);
  };
}

const earlyWork = new WeakMap<Cast, { readonly node: string; readonly action: Action }[]>();

/** Returns the work that later Gherkin steps need done as soon as a node has started for the first time. */
export function afterStart(cast: Cast) {
  return getOrMake(earlyWork, cast, () => []);
}

function autoClaimOf(stage: Stage, node: string): object {
  const claims = stage.cast.autoClaims.get(node);
  if (!claims) return {};
  const targets = [{ public_key: stage.planned(accountName(stage.cast, claims.account)).key, threshold: claims.limit }];
  return { pow: { auto_claim: { targets, tick: { unit: "slots", value: claims.slots } } } };
}

function checkStart({ capacity, members, starts }: Cast, name: string, isNew: boolean): void {
  if (!capacity) {
    throw wrongSentence(
      "there is no cluster to start a node in",
      'Begin with "I have a cluster with capacity of 2 nodes".',
    );
  }
  if (name.trim() === "") throw wrongSentence("a node needs a name", "Write one such as NODE_1.");
  if (members.has(name)) throw wrongSentence(`${name} has already been started`, `Write: I restart node "${name}".`);
  if (!isNew && !starts.from) {
    const hint = "Start it from a snapshot, give it another name, or write a second scenario.";
    throw wrongSentence(`${name} has run before, and can't start again without a state`, hint);
  }
}

function timed(action: Action, least: number, most: number): Action {
  return async (stage) => {
    const { ctx, expect } = stage.steps;
    const began = ctx.clock.now();
    await action(stage);
    const seconds = (ctx.clock.now() - began) / 1_000;
    expect(seconds, "the seconds until it was ready").toBeGreaterThanOrEqual(least);
    expect(seconds, "the seconds until it was ready").toBeLessThanOrEqual(most);
  };
}

/** Starts each node of a table after its peers. */
export function startTable(
  cast: Cast,
  waits: boolean,
  rows = cast.table(WALLET_COLUMNS, ["account_index", "wallet_name"]),
): Action {
  const waiting = Map.groupBy(rows, (row) => row.node_name);
  const peersOf = (name: string) => [...new Set(waiting.get(name)?.flatMap((row) => row.connected_to || []))];
  for (const { node_name: node, account_index, wallet_name, connected_to } of rows) {
    if (connected_to !== "") known("node", connected_to, [...waiting.keys(), ...cast.members]);
    if (wallet_name === "") throw wrongSentence(`a wallet of ${node} has no name`, "Fill in wallet_name.");
    const account = whole("account_index", account_index);
    if (!cast.accounts.has(account)) cast.accounts.set(account, cast.sited({ count: 0, value: 0 }));
    const earlier = cast.wallets.get(wallet_name);
    if (earlier && !("account" in earlier && earlier.account === account)) {
      throw wrongSentence(`${wallet_name} is already the name of another account`, "Give this one its own name.");
    }
    cast.wallets.set(wallet_name, { node, account });
  }
  const actions: Action[] = [];
  while (waiting.size > 0) {
    const ready = [...waiting.keys()].filter((name) => peersOf(name).every((peer) => !waiting.has(peer)));
    if (ready.length === 0) {
      const message = `${[...waiting.keys()].join(", ")} can't start, because each waits for a peer among them`;
      throw wrongSentence(message, "Leave connected_to empty for one of them.");
    }
    for (const name of ready) {
      actions.push(start(cast, name, peersOf(name), waits));
      waiting.delete(name);
    }
  }
  return async (stage) => {
    for (const action of actions) await action(stage);
  };
}

function stopAll(cast: Cast): Action {
  if (cast.members.size === 0) throw wrongSentence("no node has been started", "Remove the sentence.");
  const saving = cast.snapshotAtStop === undefined ? undefined : save(cast, cast.snapshotAtStop, [...cast.members]);
  cast.snapshotAtStop = undefined;
  cast.members.clear();
  return async (stage) => {
    await Promise.all(stage.steps.nodes.filter((node) => node.shouldRun).map((node) => node.stop()));
    await saving?.(stage);
  };
}

function save(cast: Cast, name: string, nodes: readonly string[]): Action {
  if (!/^\w[\w-]{0,55}$/.test(name)) {
    throw wrongSentence(
      `${JSON.stringify(name)} can't be the name of a snapshot`,
      "Use up to 56 letters, digits, _ and -.",
    );
  }
  if (nodes.length === 0) throw wrongSentence("no node has been started", "Start one before the snapshot.");
  // Add the line number if a snapshot's name is reused, because the run keeps every snapshot.
  const folder = cast.snapshots.has(name) ? `${name}-${cast.at.split(":").at(-1)}` : name;
  cast.snapshots.set(name, nodes);
  return async (stage) => {
    stage.snapshots.set(name, await stage.steps.snapshots.save(folder, { nodes: nodes.map((one) => stage.node(one)) }));
  };
}
