import type { Json } from "../../model/plan.ts";
import type { ServiceCode } from "../../model/service.ts";
import type { Task } from "../../model/task.ts";
import type { ValidationError } from "../../model/validation-error.ts";
import { guardArguments } from "../../plan/arguments.ts";
import { callSite } from "../../plan/call-site.ts";
import { type Marks, NO_MARKS } from "../../plan/marks.ts";
import type { Problem } from "../../plan/problem.ts";
import { asText, shown } from "../../plan/shown.ts";
import { Sources } from "../../plan/sources.ts";
import type { CustomNodeKind } from "../../plan/topology/custom-node-kind.ts";
import {
  type CustomExpectation,
  type Customs,
  RefusedPlan,
  refusedPlan,
  type WrittenComponent,
  type WrittenDocument,
  type WrittenPlan,
  type WrittenWorkload,
  writtenPlan,
} from "../../plan/written.ts";
import { CallLog, Part, type Site } from "./part.ts";

type Mutable<T> = { -readonly [Key in keyof T]: T[Key] };

/** A mutable version of the scenario's data, which builder calls fill in. */
interface DraftDocument extends Mutable<WrittenDocument> {
  topology: Mutable<WrittenDocument["topology"]>;
  workloads: DraftComponent[];
  expectations: DraftComponent[];
  setup: Mutable<WrittenDocument["setup"]>;
  without: string[];
}

export interface DraftComponent extends WrittenComponent {
  options: Record<string, Json>;
}

const DRAFTS = new WeakMap<object, Draft>();
/** The prototypes that `watch` leaves alone. */
const GUARDED = new Set<object>([Object.prototype]);

/** The state that all builders of a scenario share. An invalid value is reported and leaves the scenario unchanged. */
export class Draft {
  readonly document: DraftDocument;
  readonly customWorkloads = new Map<string, WrittenWorkload>();
  readonly customExpectations = new Map<string, CustomExpectation>();
  readonly customTasks = new Map<string, Task>();
  readonly customServices = new Map<string, ServiceCode>();
  customNodeKind: CustomNodeKind | undefined;
  steps: Customs["steps"];
  readonly marks: Mutable<Marks> = { ...NO_MARKS };
  readonly log = new CallLog();
  /** The name by which validation errors refer to this plan. */
  readonly #title: string;

  constructor(name: string) {
    this.#title = `the plan ${shown(name)}`;
    this.document = {
      // Convert the name to text. One that isn't a string is rejected later, but the data must be cloneable until then.
      name: asText(name),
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

  /** Returns a handle through which the builder call at `at` sets the part at `path`. */
  part(path: string, at: Site): Part {
    return new Part(this.log, path, at);
  }

  /** Makes a builder's methods record a problem here if they get extra arguments. */
  watch(builder: object): void {
    DRAFTS.set(builder, this);
    for (let type = Object.getPrototypeOf(builder); !GUARDED.has(type); type = Object.getPrototypeOf(type)) {
      GUARDED.add(type);
      guardArguments<object>(type, ({ message, hint }, method, self) =>
        DRAFTS.get(self)?.part("arguments", callSite(method)).refuse(message, hint),
      );
    }
  }

  /** Returns the plan. It is marked as invalid if a builder call was rejected or `validationErrors` isn't empty. */
  finish(validationErrors: readonly ValidationError[]): WrittenPlan {
    const sources = new Sources(this.log.sites);
    const problems = [
      ...this.log.problems,
      ...validationErrors.map((validationError) => sources.locate(validationError)),
    ].sort(byPlace);
    const written = writtenPlan({
      document: structuredClone(this.document),
      sites: new Map(this.log.sites),
      warnings: new Map(this.log.warnings),
      marks: { ...this.marks },
      customs: {
        workloads: new Map(this.customWorkloads),
        expectations: new Map(this.customExpectations),
        tasks: new Map(this.customTasks),
        nodeKind: this.customNodeKind,
        ...(this.customServices.size > 0 && { services: new Map(this.customServices) }),
        steps: this.steps,
      },
    });
    if (problems.length === 0) return written;
    // A workload that only conflicts with the rest of the plan still has valid values, so don't exclude it from later
    // checks.
    const unusable = validationErrors.filter(
      ({ code, path }) => !path.startsWith("workloads.") || code === "NR-PLAN-DUPLICATE",
    );
    // The empty path is the scenario(...) call itself, where only the name can be wrong.
    const wrong = [...[...this.log.refused].map((path) => path || "name"), ...unusable.map(({ path }) => path)];
    return refusedPlan(written, new RefusedPlan(this.#title, problems, { written, wrong }));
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
