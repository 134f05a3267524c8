/**
 * Decides which symptoms are one bug, from the table of the runs that have shown them. Searches and comparisons both
 * use it. The most informative symptom names a bug, and is its *head*. Each further symptom joins a head by the first
 * of these rules that applies:
 *
 * 1. Both have the same subject, such as one panic.
 * 2. Each run with the symptom has a head that explains it, by the evidence of that run (`symptoms.ts`). Any failure
 *    explains a delay or a logged error. But a broken rule that most scenarios show would hide every other bug that
 *    way, so it explains only what comes in half of them.
 * 3. It is an answer that no run shows without the broken rule about its route, or without the answer that it changes
 *    with.
 * 4. No run has shown one without the other, although it had the chance. That says nothing about symptoms that most
 *    scenarios show, unless both are about one route, or shrinking has kept them together.
 *
 * Rules 2 to 4 never merge a crash, unless its shrunk scenario shows the head. A shrunk head takes only the symptoms
 * that its scenario shows, and a new symptom never joins an old head.
 */

import { getOrMake } from "../../core/get-or-make.ts";

/** The kinds of evidence for a bug, from the most informative to the least. */
const ROLES = ["crash", "proof", "answer", "split", "symptom", "lead"] as const;

export interface Symptom {
  readonly name: string;
  readonly role: (typeof ROLES)[number];
  /** The panic or the list that the symptom is about. */
  readonly subject?: string | undefined;
  readonly route?: string | undefined;
  /** The wrong value: the depth of a node's last final block, that block, or an answer that changes with it. */
  readonly finality?: "depth" | "block" | "effect" | undefined;
  /** True if an earlier search has saved it. */
  readonly isOld?: boolean;
  /** The names of the symptoms that its shrunk scenario shows. Absent until it is shrunk. */
  readonly companions?: ReadonlySet<string> | undefined;
}

interface Run {
  /** The runs of one scenario count once towards how common a symptom is. A run without one doesn't count. */
  readonly scenario?: string | undefined;
  /** Only a run with both builds can show that their answers differ, or that they split. */
  readonly isMixed?: boolean;
  /** True if the run may have had time only for a bug's head. */
  readonly isCutShort?: boolean;
  /** For a symptom's name, the names of the symptoms that explain it in this run. */
  readonly causes?: ReadonlyMap<string, readonly string[]>;
  /** The names of the symptoms that began too late to have caused the run's split. */
  readonly afterSplit?: readonly string[];
}

const NO_RUNS: ReadonlySet<Run> = new Set();

export const rankOf = ({ role }: Symptom) => ROLES.indexOf(role);

export class BugTable {
  readonly #runs = new Map<string, Set<Run>>();
  readonly #scenarios = { all: new Set<string>(), mixed: new Set<string>() };

  add(run: Run, names: Iterable<string>): void {
    if (run.scenario !== undefined) this.#scenarios.all.add(run.scenario);
    if (run.scenario !== undefined && run.isMixed) this.#scenarios.mixed.add(run.scenario);
    for (const name of names) getOrMake(this.#runs, name, () => new Set<Run>()).add(run);
  }

  /**
   * Maps each symptom that is no bug of its own to its head.
   * @param symptoms sorted with the most informative first
   * @param mayHead returns false for a symptom that no other may join
   */
  group<One extends Symptom>(symptoms: readonly One[], mayHead: (one: One) => boolean = () => true): Map<One, One> {
    const allHeads: One[] = [];
    const headOf = new Map<One, One>();
    for (const symptom of symptoms) {
      const heads = allHeads.filter((head) => mayJoin(symptom, head));
      const joined = [...headOf].flatMap(([one, head]) => (heads.includes(head) ? one : []));
      const ofRoute = joined.filter((one) => isOfOneRoute(one, symptom));
      const link =
        [...allHeads, ...headOf.keys()].find(({ subject }) => subject !== undefined && subject === symptom.subject) ??
        this.findCause(symptom, heads) ??
        [...heads, ...joined].find((other) => this.#followsFinality(symptom, other)) ??
        [...heads, ...ofRoute].find((other) => this.#comeTogether(symptom, other));
      if (link) headOf.set(symptom, headOf.get(link) ?? link);
      else if (mayHead(symptom)) allHeads.push(symptom);
    }
    return headOf;
  }

  /** Returns the head that explains `effect` most often. Returns undefined unless one explains it in each of its runs. */
  findCause<One extends Symptom>(effect: Symptom, heads: readonly One[]): One | undefined {
    const runs = [...this.#runsWith(effect)];
    const isVague = effect.role === "symptom" || effect.role === "lead";
    const isCoincidence = (head: One) =>
      head.role !== "crash" &&
      this.#isCommon(this.#runsWith(head)) &&
      2 * countScenarios(runs) < countScenarios(this.#runsWith(head));
    const causes = heads.map((head) => {
      const mayCause = isVague && head.role !== "answer" && rankOf(head) < rankOf(effect) && !isCoincidence(head);
      const explains = (run: Run) =>
        run.causes?.get(effect.name)?.includes(head.name) || (mayCause && this.#runsWith(head).has(run));
      return { head, explained: new Set(runs.filter(explains)) };
    });
    if (runs.length === 0 || !runs.every((run) => causes.some(({ explained }) => explained.has(run)))) return undefined;
    return causes.toSorted((a, b) => b.explained.size - a.explained.size)[0]?.head;
  }

  #followsFinality(effect: Symptom, cause: Symptom): boolean {
    if (effect.finality === "block") return cause.finality === "depth";
    return effect.finality === "effect" && cause.finality === "block" && this.#implies(effect, cause);
  }

  #comeTogether(symptom: Symptom, head: Symptom): boolean {
    const needsBoth = [symptom, head].some(({ role }) => role === "answer" || role === "split");
    const hadChance = ({ isMixed = false }: Run) => isMixed || !needsBoth;
    if (!this.#implies(symptom, head, hadChance)) return false;
    const runs = [...this.#runsWith(symptom)].filter(hadChance);
    if (isOfOneRoute(symptom, head) && symptom.role === "answer" && head.role !== "answer") return true;
    if (runs.length === 0 || !this.#implies(head, symptom, (run) => hadChance(run) && !run.isCutShort)) return false;
    if (symptom.role === "split" && runs.some(({ afterSplit }) => afterSplit?.includes(head.name))) return false;
    const ofHead = [...this.#runsWith(head)].filter(hadChance);
    return isOfOneRoute(symptom, head) || head.companions !== undefined || !this.#isCommon(ofHead, needsBoth);
  }

  /** Returns true if each run with `symptom` has shown `other` too, if it had the chance. */
  #implies(symptom: Symptom, other: Symptom, hadChance: (run: Run) => boolean = () => true): boolean {
    for (const run of this.#runsWith(symptom)) if (!this.#runsWith(other).has(run) && hadChance(run)) return false;
    return true;
  }

  #runsWith({ name }: Symptom): ReadonlySet<Run> {
    return this.#runs.get(name) ?? NO_RUNS;
  }

  /** Returns true if these runs cover most scenarios. Two bugs that are so common come together by chance. */
  #isCommon(runs: Iterable<Run>, amongMixed = false): boolean {
    return 2 * countScenarios(runs) > this.#scenarios[amongMixed ? "mixed" : "all"].size;
  }
}

function mayJoin(symptom: Symptom, head: Symptom): boolean {
  // A search has two findings of one name only if it has told their bugs apart.
  if (symptom.name === head.name || symptom.isOld !== head.isOld) return false;
  return (
    head.companions?.has(symptom.name) !== false && (symptom.companions?.has(head.name) ?? symptom.role !== "crash")
  );
}

function isOfOneRoute(first: Symptom, second: Symptom): boolean {
  return first.route !== undefined && first.route === second.route;
}

function countScenarios(runs: Iterable<Run>): number {
  return new Set([...runs].flatMap(({ scenario }) => scenario ?? [])).size;
}
