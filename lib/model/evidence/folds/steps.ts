import { digestOf } from "../../../core/canonical-json.ts";
import type { EventData, RunEvent } from "../../events/events.ts";
import { ownFingerprint, wholeWords } from "../text.ts";

/** The history of one step. */
export interface StepLife extends EventData<"step.started"> {
  /** In ms on the run's clock. */
  readonly startedAt: number;
  /** Null while the step runs, and if the run was cut off. */
  readonly ended: Omit<EventData<"step.ended">, "step"> | null;
}

/** Returns `step 3`, `the command` or `call 2`. */
export function stepName({ step, kind }: Pick<StepLife, "step" | "kind">): string {
  return kind === "command" ? "the command" : `${kind ?? "step"} ${step}`;
}

/** Returns all steps in the order of their start. */
export function foldSteps(events: readonly RunEvent[]): readonly StepLife[] {
  const steps = new Map<number, StepLife>();
  for (const event of events) {
    if (event.type === "step.started") {
      const { v: _v, seq: _seq, type: _type, t, ...started } = event;
      steps.set(event.step, { ...started, startedAt: t, ended: null });
    } else if (event.type === "step.ended") {
      const { step, outcome, ms, failure, check } = event;
      const life = steps.get(step);
      if (life)
        steps.set(step, {
          ...life,
          ended: {
            outcome,
            ms,
            ...(failure && { failure }),
            ...(check && { check }),
            ...(event.isProof && { isProof: true }),
          },
        });
    }
  }
  return [...steps.values()];
}

/**
 * Returns the step that failed first. A step fails before its parent steps. If an enclosing group has exactly the same
 * source position, as a sentence in a feature file does, the step gets that group's title.
 */
export function failedStep(events: readonly RunEvent[]): StepLife | undefined {
  const first = events.find((event) => event.type === "step.ended" && event.outcome === "failed");
  if (first?.type !== "step.ended") return undefined;
  const steps = new Map(foldSteps(events).map((life) => [life.step, life]));
  const failed = steps.get(first.step);
  if (!failed?.source) return failed;
  const { file, line, column } = failed.source;
  let { title } = failed;
  for (let group = steps.get(failed.parent ?? 0); group; group = steps.get(group.parent ?? 0)) {
    const { isTitle, source } = group;
    if (isTitle && source?.file === file && source.line === line && source.column === column) title = group.title;
  }
  return { ...failed, title };
}

/**
 * Returns two identifiers for the assertion that failed in a scenario's steps. `name` stays the same when other parts
 * of the scenario file are edited. `byLine` is the identifier that earlier versions used, and the only one available
 * for their runs.
 */
export function failedCheck(
  events: readonly RunEvent[],
): { readonly name: string; readonly byLine: string } | undefined {
  const failed = failedStep(events);
  if (!failed) return undefined;
  const byLine = failed.source ? `line ${failed.source.line}` : `step ${failed.step}`;
  const { code, label } = failed.ended?.check ?? {};
  if (code === undefined) return { name: byLine, byLine };
  const groups = foldSteps(events).filter(({ isTitle, ended }) => isTitle && ended?.outcome === "failed");
  // Mask heights, ids and nodes, because they differ between runs that show the same bug.
  const texts = [...groups.map(({ title }) => title), ...(label ? [label] : [])].map((text) =>
    ownFingerprint(text).toWellFormed(),
  );
  const words = texts.slice(-1).map((text) => wholeWords(text, MOST_CHARACTERS));
  return { name: [...words, `check ${digestOf([code, texts]).slice(-8)}`].join(", "), byLine };
}

const MOST_CHARACTERS = 50;
