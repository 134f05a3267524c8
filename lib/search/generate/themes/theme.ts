/**
 * A theme is one way to strain a network. `explore` without a file gives each theme a trial, and then mixes them.
 *
 * To add one, write a {@link Theme} in a file of this folder, and list it in `THEMES` of `themes.ts` and in `opening.ts`.
 * - Use only what a scenario can say, so that a failing trial can be printed and run again.
 * - Expect other themes before and after yours: add to the document, and don't replace what it has.
 * - Don't check the result. A draw that `plan` refuses, or warns about, is drawn again.
 * - Healthy nodes must pass every draw. Real trials take real time, so ask for no more of it than the theme needs.
 */
import type { Random } from "../../../core/random.ts";
import type { Capability } from "../../../model/backend/capability.ts";
import type { RunEvent } from "../../../model/events/events.ts";
import type { NodeKind } from "../../../model/node/node-kind.ts";
import type { Plan } from "../../../model/plan.ts";
import { DEFAULT_FUNDS_PER_WALLET } from "../../../plan/bounds.ts";
import type { ResolvedPlan } from "../../../plan/resolve.ts";
import type { WrittenComponent, WrittenDocument } from "../../../plan/written.ts";
import type { FaultName } from "../../../workloads/faults/kinds.ts";
import type { Cut } from "../../shrink/candidate.ts";
import type { Space } from "../space.ts";

/** The nodes that a search tests. */
export interface Subject {
  readonly nodeKind: NodeKind;
  /** The plan of a calm network of these nodes, with its forecast. */
  readonly resolved: ResolvedPlan;
  readonly isSimulated: boolean;
  /** The allowed number of nodes and their stakes. Flags and snapshots can fix either. */
  readonly bounds: Pick<Space, "nodes" | "stakes">;
}

/** In `add`, `resolved` is the plan of the document so far. */
export interface ThemeDraw extends Subject {
  /** The theme's own random stream, so that its draws don't change those of other themes. */
  readonly random: Random;
  /** True if the trial starts from a long chain that the search has grown. */
  readonly isGrown: boolean;
  /** The k for a theme that wants blocks to become final soon, or epochs to be short. */
  readonly quickK: number;
}

export interface Theme {
  /** Lower-case words with hyphens. Coverage is remembered under this name. */
  readonly name: string;
  /** What a trial with this theme does, in a few words for the docs. */
  readonly about: string;
  /** What both the backend and the nodes must be able to do. */
  readonly needs?: readonly Capability[];
  /** Returns why these nodes can't run this theme, such as "these nodes have no Blend", or null if they can. */
  lacks?(subject: Subject): string | null;
  /** Like `lacks`, for a reason that only the events of a trial can show. */
  lackedIn?(events: readonly RunEvent[]): string | null;
  /**
   * Returns true if a trial has tested this theme. By default, a theme that has `needs`, or has only `faults`, counts
   * as tested only if a fault took effect.
   */
  tookEffect?(events: readonly RunEvent[]): boolean;
  /** The themes that a trial must have too. They stand before it in `THEMES`. */
  readonly buildsOn?: readonly string[];
  /** The themes that can't share a trial with this theme. It is enough if one of two themes excludes the other. */
  readonly excludes?: readonly string[];
  /** Set if its trials would take hours in real time. */
  readonly needsFastClock?: true;
  /** Set if nodes pay many fees in this theme's trials. Other trials give nodes only a few notes for fees. */
  readonly needsFeeNotes?: true;
  /** If set, only these themes can share a trial with this theme. */
  readonly onlyWith?: readonly string[];
  /** Scales how often the theme is drawn for a mix. Only a theme whose trials take very long has less than 1. */
  readonly share?: number;
  /** The kinds of fault that are drawn for this theme's trials, after `add` has run for all themes. */
  readonly faults?: readonly FaultName[];
  /** Adds its settings, workloads, expectations or fixed faults (`withFaults`) to a trial. Drawn faults come after these. */
  add?(document: WrittenDocument, draw: ThemeDraw): WrittenDocument;
  /** Removes the theme's settings, for `shrink`. Workloads, expectations and faults are shrunk separately. */
  readonly cut?: Cut;
}

/** Adds a built-in workload. If the document already has one of this kind, merges the options into that one. */
export function withWorkload(
  document: WrittenDocument,
  kind: string,
  options: WrittenComponent["options"],
): WrittenDocument {
  return { ...document, workloads: withComponent(document.workloads, kind, options) };
}

/** Adds a built-in expectation. If the document already has one of this kind, merges the options into that one. */
export function withExpectation(
  document: WrittenDocument,
  kind: string,
  options: WrittenComponent["options"] = {},
): WrittenDocument {
  return { ...document, expectations: withComponent(document.expectations, kind, options) };
}

function withComponent(
  components: readonly WrittenComponent[],
  kind: string,
  options: WrittenComponent["options"],
): WrittenComponent[] {
  const same = components.find((one) => one.kind === kind && !one.custom);
  if (!same) return [...components, { kind, name: kind, options, custom: false }];
  return components.map((one) => (one === same ? { ...one, options: { ...one.options, ...options } } : one));
}

/** Gives a trial at least this many funded wallets. */
export function withWallets(document: WrittenDocument, least: number): WrittenDocument {
  if (document.wallets.count >= least) return document;
  return { ...document, wallets: { ...document.wallets, count: least, totalFunds: least * DEFAULT_FUNDS_PER_WALLET } };
}

const FEW_FEE_NOTES = [100_000_000, 100_000_000, 100_000_000];

/** Leaves out the fee notes that a trial doesn't need. A node draws the lottery for each of its notes in every slot. */
export function withFewFeeNotes(
  document: WrittenDocument,
  themes: readonly Theme[],
  { chain }: NodeKind,
  plan: Plan,
): WrittenDocument {
  const hasFeeNotes = chain?.keptWallets && chain.namedWallets?.(plan).hasFees;
  if (!hasFeeNotes || plan.snapshot || themes.some(({ needsFeeNotes }) => needsFeeNotes)) return document;
  return { ...document, wallets: { ofNodes: FEW_FEE_NOTES, ...document.wallets } };
}

/** Makes the drive of a trial at least this long. */
export function withDrive(document: WrittenDocument, leastMs: number): WrittenDocument {
  return { ...document, durationMs: Math.max(document.durationMs ?? 0, 1_000 * Math.ceil(leastMs / 1_000)) };
}
