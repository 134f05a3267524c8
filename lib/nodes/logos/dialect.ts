/** The format of the genesis block. */
export interface GenesisForm {
  /** The size in bytes of the length prefix of the chain's name. */
  readonly lengthBytes: 1 | 8;
  /** The size in bytes of the chain's start time. */
  readonly timeBytes: 4 | 8;
  /** The header field with the transaction hash: `block_root` is the hash itself, `body_root` hashes a list. */
  readonly root: "block_root" | "body_root";
  /** True if the header has a version field, which is part of its id. */
  readonly isVersioned: boolean;
  /** The field in which a declaration names the note that it locks. */
  readonly noteField: "locked_note_id" | "service_note_id";
}

/** The configuration format that a node release expects. */
export interface Dialect extends NodeDialect {
  readonly genesis: GenesisForm;
  /**
   * The layout of the deployment file, oldest first. Services lost their retention period. Then came uncle blocks, then
   * rewards for work with other Blend settings, and then one set of parameters per era.
   */
  readonly deployment: "retention" | "plain" | "uncles" | "rewards" | "eras";
}

/** A public key is the hash of its secret. Since November 2026, a nullifier key stands between the two. */
export const KEY_RULES = ["direct", "nullifier"] as const;
export type KeyRule = (typeof KEY_RULES)[number];

/** The part of a dialect that concerns a node's own file and its API. It seldom changes. */
export interface NodeDialect {
  readonly keyRule: KeyRule;
  /** How the configuration files spell a duration of one second. */
  readonly second: "1.000000000" | "1s";
  /** False if the node knows only gRPC for OTLP, and so has no setting for the protocol. */
  readonly choosesProtocol: boolean;
  /** False if the node's wallet can't pay for a transaction that a client has made. */
  readonly funds: boolean;
}

const V0_2_0: GenesisForm = {
  lengthBytes: 8,
  timeBytes: 8,
  root: "block_root",
  isVersioned: true,
  noteField: "locked_note_id",
};
const V0_2_1: GenesisForm = { ...V0_2_0, timeBytes: 4 };
const V0_3_0: GenesisForm = { ...V0_2_1, lengthBytes: 1, root: "body_root" };
const V0_3_1: GenesisForm = { ...V0_3_0, isVersioned: false, noteField: "service_note_id" };

const USUAL: NodeDialect = { keyRule: "direct", second: "1.000000000", choosesProtocol: true, funds: true };
/** The forms to try on a build whose genesis and deployment file come from elsewhere. */
export const NODE_DIALECTS: readonly NodeDialect[] = [USUAL, { ...USUAL, second: "1s" }];

const PLAIN: Dialect = { ...USUAL, genesis: V0_2_1, deployment: "plain" };
const FIRST: Dialect = { ...PLAIN, genesis: V0_2_0, deployment: "retention", choosesProtocol: false, funds: false };
/** No release has this form: it is that of the sources in August 2026. */
const UNCLES: Dialect = { ...PLAIN, genesis: V0_3_0, deployment: "uncles" };
const REWARDS: Dialect = { ...UNCLES, deployment: "rewards" };
/** The duration format changed between two releases. The node's `--check-config` shows which one it accepts. */
const ERAS: readonly Dialect[] = [
  { ...PLAIN, genesis: V0_3_1, deployment: "eras" },
  { ...PLAIN, genesis: V0_3_1, deployment: "eras", second: "1s" },
];

/** The supported versions and their possible dialects, most likely first. */
export const VERSIONS: ReadonlyMap<string, readonly Dialect[]> = new Map([
  ["0.2.0", [FIRST]],
  ...["0.2.1", "0.2.2", "0.2.3", "0.2.4"].map((version) => [version, [PLAIN]] as const),
  // Early candidates of this release may still have the older form.
  ["0.3.0", [REWARDS, UNCLES]],
  ...["0.3.1", "0.3.2", "0.3.3", "0.3.4", "0.3.5", "0.3.6"].map((version) => [version, ERAS] as const),
  // Builds from source report this version.
  ["0.0.0", [UNCLES, REWARDS, ...ERAS]],
]);

/**
 * The forms of the setting that makes a node push metrics: a mapping since 0.3.2, and a tagged variant before. The
 * mapping is tried first, because old nodes are sure to refuse it, whereas new ones might only ignore the variant.
 */
export const METRICS_FORMS = ["mapping", "variant"] as const;
export type MetricsForm = (typeof METRICS_FORMS)[number];

/** Returns the dialects of a version, ignoring a suffix such as `-rc.1`; undefined if it isn't supported. */
export function dialectsOf(version: string): readonly Dialect[] | undefined {
  return VERSIONS.get(version.replace(/[-+].*$/, ""));
}
