import { getOrMake } from "../../core/get-or-make.ts";
import type { EventData } from "../../model/events/events.ts";
import type { Evidence } from "../../model/expectation.ts";
import { ALL_BUGS, type KnownFault, recognises } from "../../model/node/known-fault.ts";
import type { Judgement, KnownOccurrence, Violation } from "../../model/verdict.ts";

type Recorded = Pick<Evidence, "plan" | "events" | "knownFaults">;

/** Returns the faults that an expectation knows: first those of the scenario, then those of the nodes' kind. */
export function knownFaultsFor({ plan, knownFaults = [] }: Recorded, expectation: string): readonly KnownFault[] {
  return [...(plan.knownFaults ?? []), ...knownFaults].filter((fault) => fault.expectation === expectation);
}

/**
 * The standings of a bug in a build, the strictest first:
 *
 * - `retired`: the user says that it is fixed.
 * - `fixed`: the build counts as a release that has the fix.
 * - `absent`: its probe was clean.
 * - `unconfirmed`: it has no probe, and was confirmed only in other builds.
 * - `presumed`: the run couldn't find out, or the user tolerates it.
 * - `confirmed`: the table of known bugs names the build.
 * - `present`: its probe provoked it.
 */
const STANDINGS = ["retired", "fixed", "absent", "unconfirmed", "presumed", "confirmed", "present"] as const;
export type BugStanding = (typeof STANDINGS)[number];

export const isExcused = (standing: BugStanding) => STANDINGS.indexOf(standing) >= STANDINGS.indexOf("presumed");

export interface Match {
  readonly fault: KnownFault;
  readonly standing: BugStanding;
}

/** Distinguishes findings of known bugs from new findings, and counts the known ones. */
export class KnownFaults {
  readonly #evidence: Recorded;
  readonly #occurred = new Map<string, KnownOccurrence>();
  readonly #builds = new Map<string | undefined, readonly Started[]>();

  constructor(evidence: Recorded) {
    this.#evidence = evidence;
  }

  get occurred(): readonly KnownOccurrence[] {
    return [...this.#occurred.values()];
  }

  /** Returns the known bug that a violation matches, with its standing. Counts the match if the bug is excused. */
  take(finding: Violation): Match | undefined {
    const matches = (this.#evidence.knownFaults ?? [])
      .filter((fault) => recognises(fault, finding))
      .map((fault) => ({ fault, standing: this.#standingAt(fault, finding) }))
      .filter(({ standing }) => standing !== "fixed");
    // Two bugs can have the same symptom, and a build may have only one of them.
    const match = matches.find(({ standing }) => standing === "retired" || isExcused(standing)) ?? matches[0];
    if (!match || !isExcused(match.standing)) return match;
    const { id, title, upstream } = match.fault;
    const earlier = this.#occurred.get(id);
    this.#occurred.set(id, {
      id,
      title,
      ...(upstream !== undefined && { upstream }),
      count: (earlier?.count ?? 0) + (finding.count ?? 1),
      ...((match.standing === "presumed" || earlier?.unconfirmed) && { unconfirmed: true }),
    });
    return match;
  }

  /** Returns a key that only findings with the same known bug and standing share, so that an excuse hides no failure. */
  keyOf(finding: Violation): string {
    const match = this.take(finding);
    return `${match?.fault.id} ${match?.standing}`;
  }

  /** Returns the strictest standing of a bug among the builds that may have caused a finding. */
  #standingAt(fault: KnownFault, finding: Violation): BugStanding {
    const { retiredFaults = [], toleratedFaults = [] } = this.#evidence.plan;
    if (retiredFaults.includes(fault.id)) return "retired";
    const all = this.#buildsAt(finding).map((build) => standingIn(fault, build));
    const standing = STANDINGS.find((one) => all.includes(one)) ?? (fault.confirmedIn ? "presumed" : "confirmed");
    // A partial fix can pass a probe, so the user may overrule that, but only by the bug's name.
    const isNamed = toleratedFaults.includes(fault.id) && (standing === "absent" || standing === "unconfirmed");
    return isNamed || (standing === "unconfirmed" && toleratedFaults.includes(ALL_BUGS)) ? "presumed" : standing;
  }

  /** Returns the builds that may have caused a finding. There are none if the run didn't start the nodes. */
  #buildsAt({ node, atMs = Infinity }: Violation): readonly Started[] {
    const all = getOrMake(this.#builds, node, () => buildsOf(this.#evidence, node));
    const running = node === undefined ? undefined : all.findLast(({ since }) => since <= atMs);
    return running && atMs !== Infinity ? [running] : all;
  }
}

/** The release number that every build from source reports. */
const FROM_SOURCE = "0.0.0";

type Build = EventData<"build.found">;
type Started = Build & { readonly since: number };

/** Returns the builds that a node ran, or that any node ran. */
function buildsOf({ events }: Recorded, node: string | undefined): readonly Started[] {
  const named = events.flatMap((event) =>
    event.type === "node.started" && event.program && (node === undefined || event.node === node)
      ? [{ ...event.program, since: event.t }]
      : [],
  );
  if (named.length > 0) return named;
  return events.flatMap((event) => (event.type === "build.found" ? [{ ...event, since: event.t }] : []));
}

export function standingIn(fault: KnownFault, build: Build): BugStanding {
  // A probe can't undo a fix. The build that brings a fixed bug back has a new checksum, and must not excuse itself.
  if (isFixed(fault, build)) return "fixed";
  if (!fault.confirmedIn) return "confirmed";
  const probe = build.probes?.[fault.id];
  if (probe === "present" || probe === "absent") return probe;
  if (isOneOf(fault.confirmedIn, build)) return "confirmed";
  // Runs of earlier versions have recorded no probes, and must keep their verdicts.
  return probe === "undecided" || !build.probes || isEarlierRelease(fault, build) ? "presumed" : "unconfirmed";
}

/** Returns true for a release that came before one with the bug, or before its fix. No later commit can change it. */
function isEarlierRelease({ confirmedIn = [], fixedIn }: KnownFault, { version }: Build): boolean {
  const [release = ""] = version.split("+");
  const isLater = (name: string) => name.includes(".") && release.localeCompare(name, "en", { numeric: true }) < 0;
  return release !== FROM_SOURCE && (fixedIn !== undefined || confirmedIn.some(isLater));
}

/**
 * Returns true if a build probably has this bug. The table can't list every commit, so assume that a build from source
 * has it, unless a probe or the table says otherwise.
 */
export function isLikelyIn(fault: KnownFault, build: Build): boolean {
  if (!fault.confirmedIn) return false;
  const standing = standingIn(fault, build);
  if (standing === "presumed" || standing === "unconfirmed") return build.version.split("+")[0] === FROM_SOURCE;
  return isExcused(standing);
}

function isOneOf(builds: readonly string[], { version }: Build): boolean {
  const [release, commit] = version.split("+");
  const isCommit = (name: string) => commit !== undefined && (name.startsWith(commit) || commit.startsWith(name));
  return builds.some((name) => name === release || isCommit(name));
}

/**
 * Returns true if a build has the fix. A release candidate may lack it. A build from source counts as the release whose
 * configuration format it accepts.
 */
function isFixed({ fixedIn, onlyInReleases }: KnownFault, { version, treatedAs = "" }: Build): boolean {
  const [named = ""] = version.split("+");
  const isFromSource = named === FROM_SOURCE;
  if (onlyInReleases && isFromSource) return true;
  const release = isFromSource && /^\d+\.\d/.test(treatedAs) ? treatedAs : named;
  if (fixedIn === undefined || release.startsWith(`${fixedIn}-`)) return false;
  return fixedIn.startsWith(`${release}-`) || release.localeCompare(fixedIn, "en", { numeric: true }) >= 0;
}

/** Warns about the scenario's known bugs that an expectation looked for and didn't find. */
export function withAbsentFaults(judgement: Judgement, { plan }: Recorded, expectation: string): Judgement {
  if (judgement.notJudged || judgement.outcome === "inconclusive") return judgement;
  const absent = (plan.knownFaults ?? [])
    .filter((fault) => fault.expectation === expectation && !judgement.known?.some(({ id }) => id === fault.id))
    .filter(({ id }) => !plan.retiredFaults?.includes(id))
    .map(({ id }): Violation => {
      const text = `the known bug ${id} didn't occur; if it is fixed, remove it from the scenario`;
      return { kind: "known-fault-absent", text, fields: { id } };
    });
  return absent.length === 0 ? judgement : { ...judgement, warnings: [...absent, ...(judgement.warnings ?? [])] };
}
