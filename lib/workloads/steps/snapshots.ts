import { must } from "../../core/errors.ts";
import type { SnapshotStore, StoredSnapshot } from "../../model/snapshot.ts";
import { shown } from "../../plan/shown.ts";
import { whyNoSnapshots } from "../../plan/snapshot.ts";
import { wrongUse } from "./failure.ts";
import { nodeNames } from "./nodes/known.ts";
import { type SavedState, savedState, whileStopped } from "./nodes/restore.ts";
import type { StepNode } from "./nodes/step-node.ts";
import type { StepTools } from "./tools.ts";

/** The saved states of nodes, with all that a later run needs to go on with their chain. */
export interface Snapshot {
  /** The name under which the snapshot was saved. */
  readonly name: string;
  /** The absolute path of the snapshot's folder, which you can pass to `fromSnapshot` or `--snapshot`. */
  readonly path: string;
  /**
   * Returns the state that was saved from a node, which you can pass to `restore` of any node.
   * @example const state = snapshot.of(node);
   */
  of(node: StepNode): SavedState;
}

/** The options of `snapshots.save`. */
export interface SaveOptions {
  /** The nodes to save; by default all that have any state. */
  readonly nodes?: StepNode | readonly StepNode[];
  /** The snapshot's folder; by default `snapshots/NAME` in the run folder. An older snapshot there is replaced. */
  readonly to?: string;
}

/** Saves and finds snapshots. */
export interface Snapshots {
  /**
   * Saves the nodes' states. Running nodes are stopped while their states are copied, and then started again.
   * @param name 1 to 63 letters, digits, dashes and underscores
   * @example const snapshot = await snapshots.save("funded");
   */
  save(name: string, options?: SaveOptions): Promise<Snapshot>;
  /**
   * Opens a saved snapshot of the current chain; by default the snapshot that the run started from.
   * @example const snapshot = await snapshots.open("snapshots/funded");
   */
  open(path?: string): Promise<Snapshot>;
}

export function stepSnapshots(tools: StepTools): Snapshots {
  const { plan } = tools.ctx;
  const taken = new Set<string>();
  let opened: SnapshotStore | undefined;
  const theStore = () => (opened ??= storeOf(tools));
  const everyNode = plan.topology.nodes.map(({ name }) => name);
  return {
    save(name, options = {}) {
      const store = theStore();
      const { to } = checkSave(name, options);
      const nodes = options.nodes === undefined ? everyNode : [...new Set(nodeNames("nodes", options.nodes))];
      return tools.step({ title: `save the snapshot ${name}`, nodes }, async () => {
        if (taken.has(name)) throw wrongUse(`this run has already saved the snapshot ${name}`, "Choose another name.");
        taken.add(name);
        return snapshotOf(await whileStopped(tools, nodes, () => store.save(name, nodes, to)), store);
      });
    },
    open(path = plan.snapshot?.path) {
      const store = theStore();
      if (typeof path !== "string") {
        throw wrongUse("snapshots.open needs a path, unless the run started from a snapshot", "Name its folder.");
      }
      return tools.step({ title: "open a snapshot", nodes: [] }, async () => snapshotOf(await store.open(path), store));
    },
  };
}

function storeOf({ ctx: { cluster, nodeKind, plan }, snapshots }: StepTools): SnapshotStore {
  const lack = whyNoSnapshots(nodeKind);
  if (lack) throw wrongUse(lack.message, lack.hint);
  if (cluster.states) return snapshots();
  throw wrongUse(`the backend ${plan.deployer} has no snapshots`, "Let the run start the nodes itself.");
}

function checkSave(name: unknown, options: SaveOptions): SaveOptions {
  if (typeof name !== "string" || !/^\w[\w-]{0,62}$/.test(name)) {
    const hint = 'Use 1 to 63 letters, digits, dashes and underscores. For a path, add { to: "PATH" }.';
    throw wrongUse(`${shown(name)} can't be the name of a snapshot`, hint);
  }
  const hint = "Its options are nodes and to.";
  if (typeof options !== "object" || options === null) throw wrongUse(`snapshots.save got ${shown(options)}`, hint);
  const unknown = Object.keys(options).find((key) => key !== "nodes" && key !== "to");
  if (unknown !== undefined) throw wrongUse(`snapshots.save has no option ${shown(unknown)}`, hint);
  if (options.to === undefined || (typeof options.to === "string" && options.to !== "")) return options;
  throw wrongUse(`to: ${shown(options.to)} is not a path`, "Name a folder.");
}

function snapshotOf(stored: StoredSnapshot, store: SnapshotStore): Snapshot {
  const { name, states } = stored.manifest;
  return {
    name,
    path: stored.path,
    of(node) {
      const of = must(nodeNames("of", node)[0], "a node");
      const state = states.find((one) => one.node === of);
      if (state) {
        const restore = (target: string) => store.restore(target, stored, of);
        return savedState({ snapshot: name, node: of, height: state.height }, restore);
      }
      const saved = states.map((one) => one.node).join(", ");
      throw wrongUse(`the snapshot ${name} has no state of ${of}`, `It has those of ${saved}.`);
    },
  };
}
