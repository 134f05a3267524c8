import { getOrMake } from "../../core/get-or-make.ts";
import type { EventData } from "../../model/events/events.ts";
import type { Evidence } from "../../model/expectation.ts";
import { type KnownFault, recognises } from "../../model/node/known-fault.ts";
import type { Judgement, KnownOccurrence, Violation } from "../../model/verdict.ts";

type Recorded = Pick<Evidence, "plan" | "events" | "knownFaults">;

/** Returns the faults that an expectation knows: first those of the scenario, then those of the nodes' kind. */
export function knownFaultsFor({ plan, knownFaults = [] }: Recorded, expectation: string): readonly KnownFault[] {
  return [...(plan.knownFaults ?? []), ...knownFaults].filter((fault) => fault.expectation === expectation);
}

/** Distinguishes findings of known bugs from new findings, and counts the known ones. */
export class KnownFaults {
  readonly #evidence: Recorded;
  readonly #occurred = new Map<string, KnownOccurrence>();
  readonly #builds = new Map<string | undefined, readonly Build[]>();

  constructor(evidence: Recorded) {
    this.#evidence = evidence;
  }

  get occurred(): readonly KnownOccurrence[] {
    return [...this.#occurred.values()];
  }

  /**
   * Returns the known bug that a violation matches, or undefined. Counts the match, unless the plan treats that bug as
   * fixed.
   */
  take(finding: Violation): KnownFault | undefined {
    const fault = this.#evidence.knownFaults?.find(
      (one) =>
        recognises(one, finding) &&
        (this.isRetired(one) || !this.#buildsAt(finding).some((build) => isFixed(one, build))),
    );
    if (!fault || this.isRetired(fault)) return fault;
    const { id, title, upstream, confirmedIn } = fault;
    const earlier = this.#occurred.get(id);
    const builds = confirmedIn ? this.#buildsAt(finding) : [];
    const isConfirmed = !confirmedIn || (builds.length > 0 && builds.every((build) => isOneOf(confirmedIn, build)));
    this.#occurred.set(id, {
      id,
      title,
      ...(upstream !== undefined && { upstream }),
      count: (earlier?.count ?? 0) + (finding.count ?? 1),
      ...((!isConfirmed || earlier?.unconfirmed) && { unconfirmed: true }),
    });
    return fault;
  }

  /**
   * Returns true if the plan treats a known bug as fixed. A finding of that bug then fails the run, even if the finding
   * is only a warning.
   */
  isRetired({ id }: KnownFault): boolean {
    return this.#evidence.plan.retiredFaults?.includes(id) === true;
  }

  /** Returns the builds that may have caused a finding. There are none if the run didn't start the nodes. */
  #buildsAt({ node, atMs = Infinity }: Violation): readonly Build[] {
    const all = getOrMake(this.#builds, node, () => buildsOf(this.#evidence, node));
    const running = node === undefined ? undefined : all.findLast(({ since }) => since <= atMs);
    return running && atMs !== Infinity ? [running] : all;
  }
}

/** The release number that every build from source reports. */
const FROM_SOURCE = "0.0.0";

interface Build {
  readonly since: number;
  /** Such as `0.3.5`. */
  readonly release: string;
  readonly commit: string | undefined;
  /** The release whose configuration format the build accepts, if the build isn't that release. */
  readonly treatedAs: string | undefined;
}

/** Returns the builds that a node ran, or that any node ran. */
function buildsOf({ events }: Recorded, node: string | undefined): readonly Build[] {
  const named = events.flatMap((event) =>
    event.type === "node.started" && event.program && (node === undefined || event.node === node)
      ? [buildOf(event.program, event.t)]
      : [],
  );
  if (named.length > 0) return named;
  return events.flatMap((event) => (event.type === "build.found" ? [buildOf(event, event.t)] : []));
}

function buildOf({ version, treatedAs }: EventData<"build.found">, since: number): Build {
  const [release = "", commit] = version.split("+");
  return { since, release, commit, treatedAs };
}

/**
 * Returns true if the table of known bugs suggests that a build has this bug. The table can't list every commit, so
 * assume that a build from source has the bug unless it is known to have the fix.
 */
export function isLikelyIn(fault: KnownFault, found: EventData<"build.found">): boolean {
  if (!fault.confirmedIn) return false;
  const build = buildOf(found, 0);
  return isOneOf(fault.confirmedIn, build) || (build.release === FROM_SOURCE && !isFixed(fault, build));
}

function isOneOf(builds: readonly string[], { release, commit }: Build): boolean {
  const isCommit = (name: string) => commit !== undefined && (name.startsWith(commit) || commit.startsWith(name));
  return builds.some((name) => name === release || isCommit(name));
}

/**
 * Returns true if a build has the fix. A release candidate may lack it. A build from source counts as the release whose
 * configuration format it accepts.
 */
function isFixed({ fixedIn, onlyInReleases }: KnownFault, { release: named, treatedAs = "" }: Build): boolean {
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
