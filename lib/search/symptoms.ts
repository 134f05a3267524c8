/** One bug often fails several checks. This file puts the failures of a run together that share a cause. */

import { hasTrait } from "../expectations/built-in.ts";
import { bugOf, type Failure, mainFailures } from "./failure.ts";
import { NOTICE_MS } from "./story.ts";

/** The failures of one bug in one run. */
export interface Bundle {
  readonly lead: Failure;
  readonly symptoms: Failure[];
}

/** Checks look at a node this often, so they notice one wrong state at different times. */
const LOOK_MS = 15_000;
const EXIT_MS = 5_000;

/** Returns a lower number for a failure that is nearer to its cause. A panic or a logged error names a place in the code. */
export function distanceOf(failure: Failure): number {
  const role = failure.trace?.role ?? "proof";
  return role === "crash" ? 0 : isLogged(failure) ? 1 : role === "proof" ? 2 : 3;
}

function isLogged({ expectation: kind }: Failure): boolean {
  return hasTrait("readsPanics")({ kind });
}

/** Returns true if one run is enough to tell that a failure has the cause of a more direct one. */
export function beginsWith(failure: Failure, lead: Failure): boolean {
  const [own, other] = [failure.trace, lead.trace];
  if (own?.atMs === undefined || other?.atMs === undefined || own.role === "crash") return false;
  const apartMs = Math.abs(own.atMs - other.atMs);
  // The node that logs an error needn't be the one that suffers from it.
  if (isLogged(lead) && other.role === "proof" && own.role === "symptom") return apartMs <= NOTICE_MS;
  if (other.role === "crash") return (own.node ?? other.node) === other.node && apartMs <= EXIT_MS;
  if (own.node === undefined || own.node !== other.node) return false;
  // Two bugs that need nothing both show at the start, so the failures must follow the same event.
  const hits = (one: typeof own) =>
    one.story?.triggers.filter(({ of, isCommon }) => of === "node" && !isCommon).map(({ name }) => name) ?? [];
  return apartMs <= LOOK_MS && hits(own).some((name) => hits(other).includes(name));
}

/**
 * Returns a bundle for each bug of a run.
 * @param isOwn returns true for a failure that leads before all others, because it is a finding already
 */
export function bundlesOf(
  failures: readonly Failure[],
  belongs = beginsWith,
  isOwn: (failure: Failure) => boolean = () => false,
): readonly Bundle[] {
  const own = mainFailures(failures);
  const leads = own.toSorted((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || distanceOf(a) - distanceOf(b));
  const bundles: Bundle[] = [];
  for (const failure of leads) {
    const home = bundles.find(({ lead }) => belongs(failure, lead));
    if (home) home.symptoms.push(failure);
    else bundles.push({ lead: failure, symptoms: [] });
  }
  const hasKnownCrash = failures.some(({ trace }) => trace?.known);
  for (const failure of failures.filter((one) => !own.includes(one) && !one.trace?.known)) {
    const node = failure.trace?.node;
    const explains = ({ trace }: Failure) => trace?.role !== "proof" && (node ?? trace?.node) === trace?.node;
    const home =
      bundles.find(({ lead }) => bugOf(lead) === bugOf(failure)) ??
      bundles.find(({ lead, symptoms }) => !hasKnownCrash && [lead, ...symptoms].some(explains));
    home?.symptoms.push(failure);
  }
  return bundles.sort((a, b) => own.indexOf(a.lead) - own.indexOf(b.lead));
}
