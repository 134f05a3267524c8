/** Finds the formats that a build may have. Its version is only the first guess, and the build itself decides. */
import { type Dialect, isWhole, type NodeDialect } from "../dialect.ts";
import { AUGUST_2026, V0_2_0, V0_2_1 } from "./v0.2/dialects.ts";
import { V0_3_0, V0_3_3 } from "./v0.3/dialects.ts";
import { V0_4 } from "./v0.4/dialects.ts";
import { MASTER, V0_5_0_RC_1 } from "./v0.5/dialects.ts";

const each = (minor: string, patches: readonly number[], dialect: Dialect) =>
  patches.map((patch) => [`${minor}.${patch}`, dialect] as const);

/** The releases whose sources were read, oldest first. */
export const RELEASES: ReadonlyMap<string, Dialect> = new Map<string, Dialect>([
  ["0.2.0", V0_2_0],
  ...each("0.2", [1, 2, 3, 4], V0_2_1),
  ...each("0.3", [0, 1, 2], V0_3_0),
  ...each("0.3", [3, 4, 6, 7], V0_3_3),
  ...each("0.4", [0, 2, 4], V0_4),
  ["0.5.0-rc.1", V0_5_0_RC_1],
]);

/** Builds from source report this version. */
export const FROM_SOURCE = "0.0.0";

/** The formats that only builds from source have, each with the release that its code leads to. */
const UNRELEASED = new Map<Dialect, string>([
  [AUGUST_2026, "August 2026"],
  [MASTER, "0.5.0"],
]);

/** Names the known releases in messages. */
export const KNOWN_RELEASES = `${[...RELEASES.keys()][0]} to ${[...RELEASES.keys()].at(-1)}`;

/**
 * The formats of a node's own files. They are tried on a build if nomos-run doesn't write that build's genesis and
 * deployment file itself. Newer builds also read older formats, so the newest comes first.
 */
export const NODE_DIALECTS: readonly NodeDialect[] = [MASTER, V0_4, V0_3_3, V0_3_0].map((dialect) => {
  const { abilities: _, genesis: _genesis, deployment: _deployment, continues: _continues, ...own } = dialect;
  return own;
});

/** Removes the `v` that tags begin with, and the commit or date that a build may add. */
export const bareVersion = (version: string) => version.replace(/^v|[\s+].*$/g, "");
const withoutSuffix = (version: string) => bareVersion(version).replace(/-.*$/, "");

/** Returns the formats that a version may have; undefined if it is unknown. A candidate counts as its release. */
export function dialectsOf(version: string): readonly Dialect[] | undefined {
  if (withoutSuffix(version) === FROM_SOURCE) return [...UNRELEASED.keys()];
  const dialect = RELEASES.get(bareVersion(version)) ?? RELEASES.get(withoutSuffix(version));
  return dialect && [dialect];
}

/**
 * Returns all known formats in the order in which to try them for a version, each with a release that has it. The
 * releases up to this version come first, newest first, and then the later ones.
 */
export function dialectsNear(version: string): ReadonlyMap<Dialect, string> {
  const isLater = (release: string) =>
    // Treat a build from source as newer than every release, because it most likely is.
    withoutSuffix(version) !== FROM_SOURCE &&
    withoutSuffix(release).localeCompare(withoutSuffix(version), "en", { numeric: true }) > 0;
  const all = [...RELEASES];
  const ordered = [...all.filter(([one]) => !isLater(one)).reverse(), ...all.filter(([one]) => isLater(one))];
  const near = new Map<Dialect, string>();
  for (const [release, dialect] of ordered) near.set(dialect, near.get(dialect) ?? release);
  return new Map([...near, ...UNRELEASED]);
}

/** For a build from source, returns the release that its code leads to. Undefined if it is older than release 0.3. */
export function releaseAhead(version: string, dialect: NodeDialect): string | undefined {
  const isRecent = version === FROM_SOURCE && isWhole(dialect) && dialect.abilities.includes("mining");
  return isRecent ? dialectsNear(version).get(dialect) : undefined;
}
