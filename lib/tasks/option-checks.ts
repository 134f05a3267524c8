/** Checks an option's value. Returns what is wrong with it, phrased to follow "it", or undefined if it is valid. */
type Check = (value: string) => string | undefined;

/** @param validationError the message for a value that doesn't match the pattern */
export function matching(pattern: RegExp, validationError: string): Check {
  return (value) => (pattern.test(value) ? undefined : validationError);
}

export function oneOf(names: readonly string[]): Check {
  return (value) => (names.includes(value) ? undefined : `must be one of ${names.join(", ")}`);
}

/** Checks the base URL of downloads. */
export function checkUrl(value: string): string | undefined {
  const url = URL.parse(value);
  if (!url || !["http:", "https:"].includes(url.protocol)) return "is not an http or https URL";
  return url.username || url.password ? "contains credentials, which would be recorded" : undefined;
}

export const checkSha256 = matching(/^[0-9a-f]{64}$/i, "is not 64 hexadecimal digits");
export const yesOrNo = matching(/^(yes|no)$/, "must be yes or no");
export const nameList = matching(/^[\w-]+(,[\w-]+)*$/, "is not a list of names, such as a,b");

/** Registry, path and tag: https://github.com/distribution/reference */
const NAME = /^([a-z0-9.-]+(:\d+)?\/)?[a-z0-9]+([._/-]+[a-z0-9]+)*(:\w[\w.-]{0,127})?$/;

export const checkImageName = matching(NAME, "is not an image name such as nomos-run-node or my/node:1");

/**
 * Returns true for an archive file rather than an image name: a path, or a name with an archive's extension. The
 * extension may be followed by a suffix such as ` (1)`, which browsers add to repeated downloads.
 */
export function isArchive(written: string): boolean {
  return /\.(tar|tgz|tzst)([ .(][^/]*)?$/i.test(written) || /^[./~]/.test(written);
}
