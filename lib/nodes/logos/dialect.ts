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
  /** Set if the genesis transaction has a fork digest, which is all zeros. Later transactions then have one too. */
  readonly hasForkDigest?: true;
  /** Set if the genesis inscription also has the pool of mining rewards, and the keys whose notes aren't stake. */
  readonly inscribesPool?: true;
}

/** The layout of the deployment file. */
interface Layout {
  /** Services have a retention period. */
  readonly hasRetention?: true;
  readonly hasUncles?: true;
  /**
   * Set for early builds with uncle blocks: the name of their setting for the uncle window, or null if they have none.
   */
  readonly earlyWindow?: "uncle_reference_window_in_block" | "window_absorption_parameter" | null;
  /** Set if proofs of work can earn rewards. The same builds also changed the settings of Blend. */
  readonly hasRewards?: true;
  /** Each era has its own parameters. */
  readonly hasEras?: true;
  /** The YAML tag that names the rules of an era. */
  readonly eraTag?: "V2";
  /** Set if the file has settings for gas, the markets, block limits and rewards. These used to be constants. */
  readonly statesEconomy?: true;
  /** How the file writes a slot length of one second. The numeric form uses a different key. */
  readonly slot: "1.000000000" | "1s" | 1;
}

/** The configuration format that a node release expects. */
export interface Dialect extends NodeDialect {
  readonly genesis: GenesisForm;
  readonly layout: Layout;
}

/**
 * A public key is the hash of its secret. Since November 2026, a nullifier key is an intermediate step between them.
 */
export const KEY_RULES = ["direct", "nullifier"] as const;
export type KeyRule = (typeof KEY_RULES)[number];

/**
 * The parts of a release's configuration format that concern a node's own file and its API, as opposed to the genesis
 * and the deployment file. They seldom change.
 */
export interface NodeDialect {
  readonly keyRule: KeyRule;
  /** How a node's own file spells a duration of one second. */
  readonly second: "1.000000000" | "1s";
  /** False if the node knows only gRPC for OTLP, and so has no setting for the protocol. */
  readonly choosesProtocol: boolean;
}

const V0_2_0: GenesisForm = {
  lengthBytes: 8,
  timeBytes: 8,
  root: "block_root",
  isVersioned: true,
  noteField: "locked_note_id",
};
const V0_2_1: GenesisForm = { ...V0_2_0, lengthBytes: 1, timeBytes: 4 };
const V0_3_0: GenesisForm = { ...V0_2_1, root: "body_root" };
const V0_3_1: GenesisForm = { ...V0_3_0, isVersioned: false, noteField: "service_note_id" };

const USUAL: NodeDialect = { keyRule: "direct", second: "1.000000000", choosesProtocol: true };
/**
 * The formats of a node's own configuration file. They are tried on a build if nomos-run doesn't write that build's
 * genesis and deployment file itself.
 */
export const NODE_DIALECTS: readonly NodeDialect[] = [USUAL, { ...USUAL, second: "1s" }];

const PLAIN: Dialect = { ...USUAL, genesis: V0_2_1, layout: { slot: "1.000000000" } };
const changed = (base: Dialect, layout: Partial<Layout>, rest: Partial<Dialect> = {}): Dialect => ({
  ...base,
  ...rest,
  layout: { ...base.layout, ...layout },
});

const FIRST = changed(PLAIN, { hasRetention: true }, { genesis: V0_2_0, choosesProtocol: false });
/**
 * The configuration format of the node's sources in August 2026, which added uncle blocks. No release has this format.
 */
const UNCLES = changed(PLAIN, { hasUncles: true }, { genesis: V0_3_0 });
/** The intermediate formats that led to `UNCLES`, latest first. */
const BEFORE_UNCLES = (["uncle_reference_window_in_block", "window_absorption_parameter", null] as const).map(
  (earlyWindow) => changed(UNCLES, { earlyWindow }),
);
const REWARDS = changed(UNCLES, { hasRewards: true });
const ERA = changed(REWARDS, { hasEras: true }, { genesis: V0_3_1 });
/**
 * The format of durations changed between two releases. The node's `--check-config` shows which format a build expects
 * in each file.
 */
const ERAS = [ERA, changed(ERA, { slot: "1s" }, { second: "1s" }), changed(ERA, { slot: "1s" })];
const ECONOMY = NODE_DIALECTS.map(({ second }) =>
  changed(
    ERA,
    { eraTag: "V2", statesEconomy: true, slot: 1 },
    { second, genesis: { ...V0_3_1, hasForkDigest: true, inscribesPool: true } },
  ),
);

/**
 * The releases whose sources were read, oldest first, each with its possible configuration formats, most likely first.
 */
const RELEASES = new Map<string, readonly Dialect[]>([
  ["0.2.0", [FIRST]],
  ...["0.2.1", "0.2.2", "0.2.3", "0.2.4"].map((version) => [version, [PLAIN]] as const),
  // Early candidates of this release may still have the older form.
  ["0.3.0", [REWARDS, UNCLES]],
  // Release candidate 0.3.5-rc.1 isn't supported, because no known configuration format fits it. Release 0.3.5 reverted
  // that candidate's changes.
  ...["0.3.1", "0.3.2", "0.3.3", "0.3.4", "0.3.5", "0.3.6"].map((version) => [version, ERAS] as const),
  ["0.4.0-rc.2", ECONOMY],
]);

/**
 * Returns a variant of a configuration format for each possible integer width in the genesis inscription, narrowest
 * first. A node refuses an inscription that is too short, but accepts one that is too long and misreads its time. So
 * the first variant that the node accepts is the right one.
 */
export function withAllWidths(dialect: Dialect): Dialect[] {
  // All builds with uncle blocks use the same widths.
  if (dialect.layout.hasUncles) return [dialect];
  return ([1, 8] as const).flatMap((lengthBytes) =>
    ([4, 8] as const).map((timeBytes) => ({ ...dialect, genesis: { ...dialect.genesis, lengthBytes, timeBytes } })),
  );
}

/** Builds from source report this version. */
export const FROM_SOURCE = "0.0.0";

/** Names the known releases in messages. */
export const KNOWN_RELEASES = `${[...RELEASES.keys()][0]} to ${[...RELEASES.keys()].at(-1)}`;

/**
 * The forms of the setting that makes a node push metrics: a mapping since 0.3.2, and a tagged variant before. The
 * mapping is tried first, because old nodes are sure to refuse it, whereas new ones might only ignore the variant.
 */
export const METRICS_FORMS = ["mapping", "variant"] as const;
export type MetricsForm = (typeof METRICS_FORMS)[number];

/**
 * Reduces a version to its number, by removing the `v` that tags begin with and the commit or date that a build may
 * add.
 */
const bare = (version: string) => version.replace(/^v|[\s+].*$/g, "");
const withoutSuffix = (version: string) => bare(version).replace(/-.*$/, "");

/**
 * Returns the configuration formats that a version may have; undefined if the version is unknown. An unlisted release
 * candidate counts as its release.
 */
export function dialectsOf(version: string): readonly Dialect[] | undefined {
  if (withoutSuffix(version) === FROM_SOURCE) return [UNCLES];
  return RELEASES.get(bare(version)) ?? RELEASES.get(withoutSuffix(version));
}

/**
 * Returns all known configuration formats in the order in which to try them for a version, each with a release that has
 * it. The releases up to this version come first, newest first, and then the later ones.
 */
export function dialectsNear(version: string): ReadonlyMap<Dialect, string> {
  const isLater = (release: string) =>
    // Treat a build from source as newer than every release, because it most likely is.
    withoutSuffix(version) !== FROM_SOURCE &&
    withoutSuffix(release).localeCompare(withoutSuffix(version), "en", { numeric: true }) > 0;
  const all = [...RELEASES];
  const ordered = [...all.filter(([one]) => !isLater(one)).reverse(), ...all.filter(([one]) => isLater(one))];
  const near = new Map<Dialect, string>();
  for (const [release, dialects] of ordered) {
    for (const dialect of dialects) near.set(dialect, near.get(dialect) ?? release);
  }
  if (withoutSuffix(version) === FROM_SOURCE) for (const dialect of BEFORE_UNCLES) near.set(dialect, "August 2026");
  return near;
}
