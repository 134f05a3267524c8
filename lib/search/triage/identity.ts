/**
 * The identity of a bug, and the names that follow from it.
 *
 * - The *name* tells a bug from all others. Marks, comparisons and stored records use it, so it must never change.
 * - The *key* is the name without the bug's circumstances. Failures with the same key are one finding.
 *
 * Code compares identities, and writes a name only to show or store it. `stored-names.ts` reads stored names.
 */

import type { History } from "../../expectations/diagnosis/history.ts";

export type Identity = Panic | Exit | BrokenRule | Symptom;

export interface Panic {
  readonly kind: "panic";
  /** The place in the node's source. */
  readonly location?: string | undefined;
  /** The start of the message, without numbers and ids. */
  readonly start: string;
  /** The further words of the message. They distinguish panics where line numbers can't. */
  readonly rest?: string | undefined;
}

/** A node ends without a panic, or a network doesn't form. */
export interface Exit {
  readonly kind: "exit";
  /** The reason without numbers and ids, if a node ended at its start. */
  readonly atStart?: string | undefined;
  /** The words of the node's last message. Empty if it left none, and absent if nobody has looked for one. */
  readonly said?: string | undefined;
  readonly circumstance?: "while it starts" | "out of memory" | undefined;
}

interface BrokenRule {
  readonly kind: "rule";
  /** Distinguishes bugs that fail one check with the same kind of finding. */
  readonly variant?: Variant | undefined;
  /** The digest of a custom check's words, if the check names no rule. Only those words tell its bugs apart. */
  readonly rest?: string | undefined;
  /** The crash of a node that was asked to stop. It doesn't disturb the run, so it counts only as a broken rule. */
  readonly atStop?: Panic | Exit | undefined;
}

export type Variant =
  /**
   * The way in which the rule was broken. `isOneRule` is true if all ways of breaking this rule count as one finding.
   */
  | { readonly by: "way"; readonly way: string; readonly isOneRule: boolean }
  /**
   * A variant that is identified by the node's error message. The message points to one place in the node's code,
   * whichever request triggered it.
   */
  | { readonly by: "answer"; readonly status: number; readonly message: string }
  | { readonly by: "custom rule"; readonly rule: string };

/** Trouble that has many possible causes, such as a late node. */
interface Symptom {
  readonly kind: "symptom";
  /** Absent if no single node is at fault. */
  readonly ofNode?: NodeTrouble | undefined;
}

interface NodeTrouble {
  /** True if the node is behind, forked or unheard by its peers. Such a node fails whichever check notices it first. */
  readonly isAstray: boolean;
  /** The unusual warning that the node logged then, without numbers and ids. */
  readonly warning?: string | undefined;
  /**
   * The warning that earlier versions put into the bug's name. They ignored a warning that the node logs repeatedly.
   */
  readonly formerWarning?: string | undefined;
  /** The effect of the last fault that hit the node. */
  readonly fault?: Effect | undefined;
}

type Effect = History["faults"][number]["harm"]["effect"];

/** The parts of a failure that say which bug it is. */
export interface Identified {
  /** The name of the expectation, or of a workload that threw. */
  readonly expectation: string;
  /** The kind of finding, such as the metric that broke its limit. Empty if the expectation has only one. */
  readonly finding: string;
  /** The kind of finding that earlier versions recorded, if it differs from today's. */
  readonly formerFinding?: string | undefined;
  /** Absent if nobody has looked for the failure's cause. */
  readonly identity?: Identity | undefined;
  /** The name of the saved finding that this failure shows, if shrinking has changed the failure's own name. */
  readonly savedName?: string | undefined;
  /**
   * Set if this failure occurred without a restart, while an earlier version saved a bug of the same name that needs
   * one.
   */
  readonly isWithoutRestart?: true | undefined;
}

/** The role `proof` means a broken rule. A `symptom` can follow from a crash or from another symptom. */
export type Role = "crash" | "proof" | "symptom";

const ROLES = { panic: "crash", exit: "crash", rule: "proof", symptom: "symptom" } as const;

export function roleOf({ identity }: Pick<Identified, "identity"> = {}): Role {
  return ROLES[identity?.kind ?? "rule"];
}

/** Returns a failure's crash, even if it came while the node was stopping. */
export function crashOf({ identity }: Pick<Identified, "identity"> = {}): Panic | Exit | undefined {
  if (identity?.kind === "rule") return identity.atStop;
  return identity?.kind === "symptom" ? undefined : identity;
}

export function panicOf(failure?: Pick<Identified, "identity">): Panic | undefined {
  const crash = crashOf(failure);
  return crash?.kind === "panic" ? crash : undefined;
}

/** Returns the part of a failure's message that its name leaves out, and that tells bugs of one name apart. */
export function restOf({ identity }: Pick<Identified, "identity">): string | undefined {
  if (identity?.kind === "panic") return identity.rest;
  return detailsOf({ identity }) ?? (identity?.kind === "rule" ? identity.rest : undefined);
}

/** Returns what tells two crashes apart if they are named only after their signal, exit code or source line. */
export function detailsOf(failure?: Pick<Identified, "identity">): string | undefined {
  const crash = crashOf(failure);
  if (failure?.identity?.kind === "panic") return undefined;
  if (crash?.kind === "panic") return `${crash.start} ${crash.rest ?? ""}`.trim();
  return crash?.said === undefined ? undefined : [crash.circumstance, crash.said].filter(Boolean).join(": ");
}

export function variantOf({ identity }: Pick<Identified, "identity">): Variant | undefined {
  return identity?.kind === "rule" ? identity.variant : undefined;
}

export function troubleOf({ identity }: Pick<Identified, "identity"> = {}): NodeTrouble | undefined {
  return identity?.kind === "symptom" ? identity.ofNode : undefined;
}

/** Returns the check that failed, with the kind of its finding. */
export function checkOf({ expectation, finding }: Pick<Identified, "expectation" | "finding">): string {
  return finding === "" ? expectation : `${expectation} (${finding})`;
}

export const WITHOUT_RESTART = ", without a restart";

const AFTER: Readonly<Partial<Record<Effect, string>>> = {
  down: "a restart",
  wiped: "a fresh start",
  joining: "a fresh start",
  paused: "a pause",
  clock: "a wrong clock",
  cut: "trouble on its links",
  loss: "trouble on its links",
  delay: "trouble on its links",
  bandwidth: "trouble on its links",
};

/** Returns the name of a failure's bug. */
export function bugOf(failure: Identified): string {
  const name = failure.savedName ?? ownName(failure);
  return failure.isWithoutRestart ? name + WITHOUT_RESTART : name;
}

function ownName(failure: Identified): string {
  const { identity } = failure;
  switch (identity?.kind) {
    case "panic":
      return panicName(identity);
    case "exit":
      return identity.atStart === undefined ? checkOf(failure) : `a node ends at its start: ${identity.atStart}`;
    case "rule":
      return variantName(failure) ?? checkOf(failure);
    case "symptom":
      return symptomName(failure, identity.ofNode?.warning);
    default:
      return checkOf(failure);
  }
}

function panicName({ location, start }: Panic): string {
  return `panic${location === undefined ? "" : ` in ${location}`}: ${start}`;
}

/** Returns the name of a broken rule that has a variant. */
export function variantName(failure: Identified): string | undefined {
  const variant = variantOf(failure);
  if (variant?.by === "answer") return `the answer ${variant.status} "${variant.message}"`;
  return variant && `${checkOf(failure)}: ${variant.by === "way" ? variant.way : variant.rule}`;
}

export function symptomKey(failure: Identified): string {
  return troubleOf(failure)?.isAstray ? "a node goes astray" : checkOf(failure);
}

export function symptomName(failure: Identified, warning: string | undefined): string {
  const fault = troubleOf(failure)?.fault;
  const after = warning === undefined ? fault && AFTER[fault] : `"${warning}"`;
  return after ? `${symptomKey(failure)} after ${after}` : symptomKey(failure);
}

export function keyOf(failure: Identified): string {
  return sharedKeyOf(failure) ?? bugOf(failure);
}

/** Returns the key of a bug that has several names, one for each circumstance; undefined for any other bug. */
export function sharedKeyOf(failure: Identified): string | undefined {
  if (failure.isWithoutRestart) return bugOf(failure);
  if (troubleOf(failure)) return symptomKey(failure);
  const [panic, variant] = [panicOf(failure), variantOf(failure)];
  // A panic at a stop is the same bug as that panic in a running node.
  if (panic && variant) return panicName(panic);
  return variant?.by === "way" && variant.isOneRule ? checkOf(failure) : undefined;
}

/** Returns true if two failures are the same bug. Crashes can share a name, so their messages must match too. */
export function isSameBug(first: Identified, second: Identified): boolean {
  return bugOf(first) === bugOf(second) && restOf(first) === restOf(second);
}

export function isSamePanic(first: Panic | undefined, second: Panic | undefined): boolean {
  return !!first && first.location === second?.location && first.start === second?.start && first.rest === second.rest;
}

/** Rust has these messages for a panic on any line, so only the line tells two such bugs apart. */
export const GENERIC_PANIC =
  /::unwrap\(|index out of bounds|range \w+ index|: attempt to |entered unreachable|assertion .left|explicit panic|not (yet )?implemented/;

const PORTABLE_PARTS = 3;

/** Removes line numbers, library versions and leading folders from a bug's name, because they differ between builds. */
export function portable(bug: string): string {
  return bug.replace(/[\w./@+-]+\.\w+(?::\d+){1,2}/g, (place) =>
    place
      .replace(/(:\d+)+$/, "")
      .replace(/-\d[^/]*/g, "")
      .split("/")
      .slice(-PORTABLE_PARTS)
      .join("/"),
  );
}

/** Returns the leading folders of a source path that `portable` drops, although they are the same in every checkout. */
export function leadingFolders(location: string): string {
  // Rust names a workspace's files from its root. In any other path, only a library's own folder stays the same.
  const own = /^\w/.test(location) ? location : (/[^/]+-\d+\.\d+[^/]*\/src\/.*/.exec(location)?.[0] ?? "");
  return own
    .replace(/-\d[^/]*/g, "")
    .split("/")
    .slice(0, -PORTABLE_PARTS)
    .join("/");
}
