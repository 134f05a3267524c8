import type { ErrorCode } from "../core/error-codes.ts";
import type { KubernetesSettings } from "../model/kubernetes.ts";
import type { Consensus } from "../model/node-kind.ts";
import type { Json, NodeLimits, Observability } from "../model/plan.ts";
import type { Task } from "../model/task.ts";
import type { CustomNodeKind } from "../plan/custom-node-kind.ts";
import { didYouMean } from "../plan/nearest.ts";
import { type Finding, type Problem, RefusedPlan } from "../plan/problem.ts";
import type { Read } from "../plan/read.ts";
import { shown } from "../plan/shown.ts";
import {
  type CustomExpectation,
  type CustomWorkload,
  type WrittenDocument,
  type WrittenPiece,
  type WrittenPlan,
  writtenPlan,
} from "../plan/written.ts";

/** The document while builder calls still change it. */
export interface DraftDocument {
  name: string;
  seed: string | null;
  durationMs: number | null;
  topology: {
    layout: WrittenDocument["topology"]["layout"];
    validators: number;
    executors: number;
    stakes: Record<number, number>;
    configPatches: Record<number, Json>;
    limits: NodeLimits;
  };
  consensus: { -readonly [K in keyof Consensus]?: Consensus[K] };
  wallets: { count: number; totalFunds: number };
  nodeControl: boolean;
  observability: Observability;
  kubernetes?: Partial<KubernetesSettings>;
  workloads: DraftPiece[];
  expectations: DraftPiece[];
  setup: { task: string; options: Record<string, string> }[];
  without: string[];
}

export interface DraftPiece extends WrittenPiece {
  options: Record<string, Json>;
}

/** The place of a call, `file:line`; undefined if the stack trace doesn't show it. */
export type Site = string | undefined;

/**
 * The shared state of a scenario's builders: the document, the line that set each part, and the problems of calls. A refused
 * value doesn't change the document. Its path is kept, because checks must not rely on that part.
 */
export class Draft {
  readonly document: DraftDocument;
  readonly customWorkloads = new Map<string, CustomWorkload>();
  readonly customExpectations = new Map<string, CustomExpectation>();
  readonly customTasks = new Map<string, Task>();
  customNodeKind: CustomNodeKind | undefined;
  readonly #sites = new Map<string, string>();
  readonly #problems: Problem[] = [];
  readonly #refused = new Set<string>();

  constructor(name: string) {
    this.document = {
      name,
      seed: null,
      durationMs: null,
      topology: { layout: "star", validators: 0, executors: 0, stakes: {}, configPatches: {}, limits: {} },
      consensus: {},
      wallets: { count: 0, totalFunds: 0 },
      nodeControl: false,
      observability: {},
      workloads: [],
      expectations: [],
      setup: [],
      without: [],
    };
  }

  /** Records the line that set the part at `path`. */
  wrote(path: string, at: Site): void {
    if (at === undefined) this.#sites.delete(path);
    else this.#sites.set(path, at);
  }

  /** Uses a value that was read from a call's argument, or records why it was refused. */
  take<T>(path: string, at: Site, read: Read<T>, use: (value: T) => void): void {
    if ("refusal" in read) {
      const { code, message, hint } = read.refusal;
      this.refuse(path, at, message, hint, code);
      return;
    }
    this.#refused.delete(path);
    this.wrote(path, at);
    use(read.value);
  }

  /** Records a problem of a call. */
  refuse(path: string, at: Site, message: string, hint: string, code: ErrorCode = "NR-PLAN-VALUE"): void {
    this.#refused.add(path);
    this.#problems.push({ code, message, hint, ...(at !== undefined && { at }) });
  }

  /** Returns true if a value was refused at one of these paths or below it. */
  anyRefused(paths: readonly string[]): boolean {
    return paths.some((path) =>
      [...this.#refused].some((refused) => refused === path || refused.startsWith(`${path}.`)),
    );
  }

  siteOf(path: string): Site {
    for (let part = path; part !== ""; part = part.slice(0, Math.max(0, part.lastIndexOf(".")))) {
      const at = this.#sites.get(part);
      if (at !== undefined) return at;
    }
    return this.#sites.get("");
  }

  /** Returns the plan. @throws RefusedPlan with the problems of calls and these findings, if there are any */
  finish(findings: readonly Finding[]): WrittenPlan {
    const found = findings.map(({ path, ...finding }) => {
      const at = this.siteOf(path);
      return at === undefined ? finding : { ...finding, at };
    });
    const problems = [...this.#problems, ...found].sort(byPlace);
    const written = writtenPlan({
      document: structuredClone(this.document),
      sites: new Map(this.#sites),
      customs: {
        workloads: new Map(this.customWorkloads),
        expectations: new Map(this.customExpectations),
        tasks: new Map(this.customTasks),
        nodeKind: this.customNodeKind,
      },
    });
    if (problems.length === 0) return written;
    // The empty path stands for the call of scenario(...), where only the name can be wrong.
    const wrong = [...[...this.#refused].map((path) => path || "name"), ...findings.map(({ path }) => path)];
    throw new RefusedPlan(`the plan ${shown(this.document.name)}`, problems, { written, wrong });
  }
}

/** Orders problems by file and line. */
function byPlace(a: Problem, b: Problem): number {
  const [fileA, lineA] = placeOf(a);
  const [fileB, lineB] = placeOf(b);
  if (fileA !== fileB) return fileA < fileB ? -1 : 1;
  return lineA - lineB;
}

function placeOf({ at = "" }: Problem): [file: string, line: number] {
  const colon = at.lastIndexOf(":");
  return [at.slice(0, colon), Number(at.slice(colon + 1))];
}

/**
 * Reads a call's options object, and refuses unknown keys with a suggestion. An editor's type check finds them too, but
 * scenario files also run without it.
 */
export function readOptions<T extends object>(
  draft: Draft,
  path: string,
  call: string,
  at: Site,
  options: T,
  known: readonly (keyof T & string)[],
): Partial<T> {
  if (typeof options !== "object" || options === null) {
    draft.refuse(path, at, `${call} needs an options object, not ${shown(options)}`, `Options: ${known.join(", ")}.`);
    return {};
  }
  const unknown = Object.keys(options).filter((key) => !(known as readonly string[]).includes(key));
  for (const key of unknown) {
    const hint = known.length === 0 ? "It has no options." : `${didYouMean(key, known)}Options: ${known.join(", ")}.`;
    draft.refuse(path, at, `${call} has no option ${JSON.stringify(key)}`, hint, "NR-PLAN-OPTION");
  }
  return options;
}
