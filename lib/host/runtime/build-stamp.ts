/** Set by the build: the commit, with a `+` if there were uncommitted changes; null outside git. */
declare const NOMOS_RUN_COMMIT: string | null;
/** Set by the build: the first digits of the digest of the sources. */
declare const NOMOS_RUN_INPUTS: string | undefined;

/** Must match the version in package.json, which isn't included in the single executable. */
export const VERSION = "1.1.0";

/** Version, commit and digest of the sources: `1.1.0 (54d1002ab3c4, 1f2e3d4c5b6a)`; `1.1.0 (source)` in a checkout. */
export const BUILD = `${VERSION} (${stampText()})`;

/** Returns true if `build` identifies this build. When running from source, only the version is compared. */
export function isSameBuild(build: string): boolean {
  return build === BUILD || (BUILD.endsWith("(source)") && build.startsWith(`${VERSION} `));
}

function stampText(): string {
  if (typeof NOMOS_RUN_INPUTS === "undefined") return "source";
  return [NOMOS_RUN_COMMIT ?? [], NOMOS_RUN_INPUTS].flat().join(", ");
}
