/**
 * Reads the names that users and earlier versions have stored: in `accept`, in saved findings and in the table of runs.
 * A name that a version has once written must keep matching its bug.
 */

import {
  bugOf,
  checkOf,
  GENERIC_PANIC,
  type Identified,
  portable,
  restOf,
  roleOf,
  symptomKey,
  symptomName,
  troubleOf,
  variantOf,
  WITHOUT_RESTART,
} from "./identity.ts";

/** Returns a failure with its current identity, and also with its identity in earlier versions if that differs. */
export function withFormerName(failure: Identified): readonly Identified[] {
  // Earlier versions didn't distinguish the different ways of breaking one rule.
  const hasWay = variantOf(failure)?.by === "way";
  const finding = hasWay ? failure.finding : failure.formerFinding;
  if (finding === undefined) return [failure];
  return [failure, { ...failure, finding, ...(variantOf(failure) && { identity: { kind: "rule" } }) }];
}

/** Returns each name under which a search may have stored a failure, with today's first. */
export function listNames(failure: Identified): readonly string[] {
  return withFormerName(failure).map(bugOf);
}

/** The identity of a bug in the record of a saved finding. */
interface StoredIdentity {
  readonly bug: string;
  readonly alias?: string | undefined;
  readonly rest?: string | undefined;
  readonly knowsVariants?: true | undefined;
}

/** The ways in which a failure can match a saved finding of any version. The most certain comes first. */
export const STORED_MATCHES: readonly ((stored: StoredIdentity, failure: Identified) => boolean)[] = [
  ({ bug }, failure) => listNames(failure).includes(bug),
  // The first versions of nomos-run named a bug only after its check, without the variant.
  ({ bug, alias, knowsVariants }, failure) =>
    !knowsVariants && variantOf(failure) !== undefined && [bug, alias].includes(checkOf(failure)),
  ({ bug }, failure) => roleOf(failure) === "symptom" && wasSymptomNamed(bug, failure),
  // Match a panic that an edit of the node's source has moved to another line.
  ({ bug, rest }, failure) =>
    (rest === undefined || rest === restOf(failure)) &&
    portable(bug) === portable(bugOf(failure)) &&
    (!GENERIC_PANIC.test(bug) || namesError(bug, rest)),
];

/** The `unwrap` of a result quotes its error after the word "value", so its message is as specific as that error. */
function namesError(bug: string, rest = ""): boolean {
  return bug.includes("Result::unwrap(") && rest.startsWith("value ");
}

/** Returns the name that earlier versions gave the trouble of one node; undefined for any other failure. */
export function formerBugOf(failure: Identified): string | undefined {
  const trouble = troubleOf(failure);
  return trouble && symptomName(failure, trouble.formerWarning);
}

/** Earlier versions named a symptom after its check if they found no node at fault, or else after another warning. */
function wasSymptomNamed(stored: string, failure: Identified): boolean {
  if ([checkOf(failure), formerBugOf(failure)].includes(stored)) return true;
  // Earlier versions named bugs after this warning. The current version doesn't, because healthy nodes log it too.
  return stored.startsWith(`${symptomKey(failure)} after "failed to fetch tip`);
}

/**
 * Returns a stored bug's name without the suffix for "no restart needed", which only a search adds and a run never has.
 */
export function nameInRuns(stored: string): string {
  return stored.replace(WITHOUT_RESTART, "");
}

/** Updates a name from older pipelines and records, which say `known fault` for `known bug`. */
export function currentName(stored: string): string {
  return stored.replace(/^known fault\b/, "known bug");
}

/** Returns true if one of the names in `accept` covers an entry of a comparison. */
export function isAccepted(written: string, accept: readonly string[]): boolean {
  const name = currentName(written);
  // An accepted name also matches its more specific variants, so that names from earlier versions still work.
  const covers = (one: string) =>
    name === one ||
    (one.startsWith("finding ") && name.startsWith(`${one} [`)) ||
    (/^finding (?!panic$)[\w-]+( \(.*\))?$/.test(one) && name.startsWith(`${one}: `));
  return accept
    .map(currentName)
    .some((one) => (/[*…]$/.test(one) ? name.startsWith(one.replace(/\*$/, "")) : covers(one)));
}
