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
}

/** The configuration format that a node release expects. */
export interface Dialect {
  readonly genesis: GenesisForm;
  /** Whether the chain has one set of parameters, or one set per era. */
  readonly deployment: "flat" | "eras";
  /** How the configuration files spell a duration of one second. */
  readonly second: "1.000000000" | "1s";
}

const V0_2_0: GenesisForm = { lengthBytes: 8, timeBytes: 8, root: "block_root", isVersioned: true };
const V0_2_1: GenesisForm = { ...V0_2_0, timeBytes: 4 };
const V0_3_0: GenesisForm = { lengthBytes: 1, timeBytes: 4, root: "body_root", isVersioned: true };
const V0_3_1: GenesisForm = { ...V0_3_0, isVersioned: false };

const flat = (genesis: GenesisForm): Dialect => ({ genesis, deployment: "flat", second: "1.000000000" });
/** The duration format changed between two releases. The node's `--check-config` shows which one it accepts. */
const ERAS: readonly Dialect[] = [
  { genesis: V0_3_1, deployment: "eras", second: "1.000000000" },
  { genesis: V0_3_1, deployment: "eras", second: "1s" },
];

/** The supported versions and their possible dialects, most likely first. */
export const VERSIONS: ReadonlyMap<string, readonly Dialect[]> = new Map([
  ["0.2.0", [flat(V0_2_0)]],
  ...["0.2.1", "0.2.2", "0.2.3", "0.2.4"].map((version) => [version, [flat(V0_2_1)]] as const),
  ["0.3.0", [flat(V0_3_0)]],
  ...["0.3.1", "0.3.2", "0.3.3", "0.3.4", "0.3.5", "0.3.6"].map((version) => [version, ERAS] as const),
  // Builds from source report this version.
  ["0.0.0", [flat(V0_3_0), ...ERAS]],
]);

/** Returns the dialects of a version, ignoring a suffix such as `-rc.1`; undefined if it isn't supported. */
export function dialectsOf(version: string): readonly Dialect[] | undefined {
  return VERSIONS.get(version.replace(/[-+].*$/, ""));
}
