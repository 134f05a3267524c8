/**
 * The traits of the built-in parts, for code that has only a plan or a stored run and so knows only a part's name. Such
 * code asks for a trait and never compares names, so a new part works everywhere once it is listed here.
 */

/** The traits that fault planning needs, because it can't import the checks. Other traits are in each check's file. */
const EXPECTATIONS = {
  agreement: ["forbidsForks"],
  divergence: ["expectsForks"],
  coverage: ["countsSkippedFaults"],
  "data-availability": ["judgesBlobs"],
  compatibility: ["judgesVersions"],
  "test-peer": ["judgesOffers"],
} as const;

const WORKLOADS = {
  transactions: ["pays"],
  inscriptions: ["inscribes", "sendsTexts"],
  "data-availability": ["inscribes", "sendsBlobs"],
  operations: ["sendsOperations"],
  "odd-requests": ["sendsOddRequests"],
  "test-peer": ["offersBlocks"],
  chaos: ["injectsFaults"],
} as const;

const NODE_KINDS = {
  reference: ["isEmbedded"],
  logos: ["isReal", "lacksIPv6", "nestsChainInfo", "hasDevProofs"],
  nomos: ["isReal", "lacksIPv6", "needsProver", "samplesBlobs"],
} as const;

/** How each backend runs its nodes. */
const BACKENDS = {
  local: "processes",
  compose: "containers",
  k8s: "pods",
  sim: "virtual time",
  attached: "a foreign network",
} as const;

/** The backends that users can choose. */
export const BACKEND_NAMES = ["local", "compose", "k8s", "sim"] as const satisfies (keyof typeof BACKENDS)[];
/** The built-in kinds of nodes, as users name them. */
export const NODE_KIND_NAMES: readonly string[] = ["embedded", ...Object.keys(NODE_KINDS)];

type Table = Readonly<Record<string, readonly string[]>>;
type TraitOf<T extends Table> = T[keyof T][number];

/** A workload or an expectation. A custom one has no traits, even if it has the name of a built-in one. */
interface Component {
  readonly kind: string;
  readonly custom?: boolean;
}

function has(table: Table, name: string, trait: string): boolean {
  return Object.hasOwn(table, name) && table[name]?.includes(trait) === true;
}

export function isExpectationThat(trait: TraitOf<typeof EXPECTATIONS>): (component: Component) => boolean {
  return ({ kind, custom }) => !custom && has(EXPECTATIONS, kind, trait);
}

export function isWorkloadThat(trait: TraitOf<typeof WORKLOADS>): (component: Component) => boolean {
  return ({ kind, custom }) => !custom && has(WORKLOADS, kind, trait);
}

export function nodeKindHas(name: string | undefined, trait: TraitOf<typeof NODE_KINDS>): boolean {
  return name !== undefined && has(NODE_KINDS, name, trait);
}

/** Returns true if the backend of this name runs its nodes in that way. */
export function runsIn(backend: string | undefined, way: (typeof BACKENDS)[keyof typeof BACKENDS]): boolean {
  return Object.entries(BACKENDS).some(([name, own]) => name === backend && own === way);
}

/** Returns the name of a node kind for people. Stored plans know the embedded node by its former name. */
export function kindName(stored: string): string {
  return nodeKindHas(stored, "isEmbedded") ? "embedded" : stored;
}

/** Names one node of a kind for people: `an embedded node`, `a logos node`. */
export function aNodeOf(stored: string): string {
  return nodeKindHas(stored, "isEmbedded") ? "an embedded node" : `a ${stored} node`;
}
