import * as v from "valibot";
import type { ErrorCode } from "../../../core/error-codes.ts";
import { CodedError } from "../../../core/errors.ts";
import { getOrMake } from "../../../core/get-or-make.ts";
import { EVENT_SCHEMAS, type EventOf, type EventType, type RunEvent } from "../../events/events.ts";
import { Migration } from "./migration.ts";

/**
 * Reads a recorded stream and checks what the recorder guarantees: each line is an event that matches its schema,
 * sequence numbers have no gaps, time never goes back, and `run.ended` is the last line and nowhere else.
 */
export class EventReader {
  readonly #at: string;
  readonly #events: RunEvent[] = [];
  readonly #texts = new Map<string, string>();
  readonly #migration = new Migration();
  #lastT = Number.NEGATIVE_INFINITY;
  #end: EventOf<"run.ended"> | undefined;

  /** @param at path of the file, for messages */
  constructor(at: string) {
    this.#at = at;
  }

  /**
   * Reads the next lines, without their newlines.
   * @throws CodedError NR-EVIDENCE-LINE, NR-EVIDENCE-ORDER or NR-EVIDENCE-ALTERED, with the line's number
   */
  take(lines: readonly string[]): void {
    for (const line of lines) this.#events.push(this.#migration.of(this.#read(line)));
  }

  /**
   * Returns all events and the last one, after every line was read.
   * @param rest the text after the last newline; empty in a complete stream
   * @throws CodedError NR-EVIDENCE-CUT
   */
  end(rest: string): { readonly events: readonly RunEvent[]; readonly ended: EventOf<"run.ended"> } {
    if (rest !== "") throw this.#cut(`line ${this.#events.length + 1} is unfinished`);
    if (this.#end === undefined) {
      const last = this.#events.at(-1);
      throw this.#cut(last ? `line ${this.#events.length}, the last, is ${last.type}, not run.ended` : "it is empty");
    }
    return { events: this.#events, ended: this.#end };
  }

  /** The events of the lines so far. */
  get events(): readonly RunEvent[] {
    return this.#events;
  }

  #read(line: string): RunEvent {
    if (this.#end !== undefined)
      throw this.#damaged("NR-EVIDENCE-ALTERED", "follows run.ended, which must be the last line");
    const event = this.#parse(line);
    const seq = this.#events.length;
    if (event.seq !== seq) {
      const problem = `has the sequence number ${JSON.stringify(event.seq)} instead of ${seq}`;
      throw this.#damaged("NR-EVIDENCE-ORDER", problem);
    }
    if (event.t < this.#lastT) {
      const problem = `has the time ${event.t} ms, but the line before it has ${this.#lastT} ms`;
      throw this.#damaged("NR-EVIDENCE-ORDER", problem);
    }
    this.#lastT = event.t;
    if (event.type === "run.ended") this.#end = event;
    return event;
  }

  #parse(line: string): RunEvent {
    let value: Partial<Record<"v" | "t" | "type", unknown>> | null;
    try {
      value = JSON.parse(line) as typeof value;
    } catch (thrown) {
      if (!(thrown instanceof SyntaxError)) throw thrown;
      throw this.#malformed("it is not JSON");
    }
    if (typeof value !== "object" || value === null) throw this.#malformed("it is not a JSON object");
    if (value.v !== 1) throw this.#malformed(`its version v is ${JSON.stringify(value.v)}, not 1`);
    if (typeof value.t !== "number") throw this.#malformed("its time t is not a number");
    const form = EVENT_FORMS.get(value.type as string);
    if (!form) throw this.#malformed(`${JSON.stringify(value.type)} is not an event type`);
    if (!form.check(value)) throw this.#malformed(whatIsWrong(form.type, value));
    this.#internNames(value as Record<string, unknown>, form);
    return value as RunEvent;
  }

  /**
   * Interns the names and ids that repeat in many events. That saves a third of the memory and speeds up comparisons.
   */
  #internNames(event: Record<string, unknown>, { type, names }: EventForm): void {
    event["type"] = type;
    for (const name of names) event[name] = this.#intern(event[name] as string);
    if (type === "block.seen") event["txs"] = (event["txs"] as string[]).map((tx) => this.#intern(tx));
  }

  #intern(text: string): string {
    return getOrMake(this.#texts, text, (first) => first);
  }

  /** Creates an error about the line that is being read. */
  #damaged(code: ErrorCode, problem: string): CodedError {
    return new CodedError(code, `line ${this.#events.length + 1} ${problem}`, { at: this.#at, hint: RESTORE });
  }

  #malformed(why: string): CodedError {
    return this.#damaged("NR-EVIDENCE-LINE", `is not an event: ${why}`);
  }

  #cut(why: string): CodedError {
    return new CodedError("NR-EVIDENCE-CUT", `the event stream is cut off: ${why}`, {
      at: this.#at,
      hint: "The run didn't finish, or its folder was copied incompletely. Only a complete stream can be judged.",
    });
  }
}

function whatIsWrong(type: EventType, value: unknown): string {
  const [issue] = v.safeParse(EVENT_SCHEMAS[type], value, { abortEarly: true }).issues ?? [];
  if (!issue) return `it is not a valid ${type}`;
  return `${v.getDotPath(issue) ?? "it"} of ${type} is ${issue.received}, not ${issue.expected}`;
}

/** Hint for a stream that was changed after its run. */
export const RESTORE = "Restore the original file. A modified event stream can't be judged.";

type Check = (value: unknown) => boolean;

/** Fields with free text, which isn't worth interning. */
const PROSE: readonly string[] = ["why", "reason", "seen", "text", "message", "summary"];

/** The schema of one type of event, prepared for reading. */
interface EventForm {
  readonly type: EventType;
  /**
   * Returns whether a value is an event of this type. Gives the same result as the schema but copies nothing, so a
   * million events take a fifth of the time.
   */
  readonly check: Check;
  /** Fields with names or ids, whose values repeat in many events. */
  readonly names: readonly string[];
}

export const EVENT_FORMS: ReadonlyMap<string, EventForm> = new Map(
  (Object.keys(EVENT_SCHEMAS) as EventType[]).map((type) => {
    const schema = EVENT_SCHEMAS[type];
    const texts = Object.entries(schema.entries).filter(([, entry]) => entry.type === "string");
    const names = texts.map(([key]) => key).filter((key) => !PROSE.includes(key));
    return [type, { type, check: checkOf(schema), names }];
  }),
);

/** The schema properties that the fast check reads. It falls back to valibot for other kinds of schema. */
type Shape = v.GenericSchema & {
  readonly entries?: Readonly<Record<string, v.GenericSchema>>;
  readonly item?: v.GenericSchema;
  readonly wrapped?: v.GenericSchema;
  readonly options?: readonly unknown[];
  readonly literal?: unknown;
  readonly pipe?: readonly { readonly type: string }[];
};

function checkOf(schema: Shape): Check {
  if (schema.pipe) return checkOfPipe(schema, schema.pipe);
  switch (schema.type) {
    case "string":
      return (value) => typeof value === "string";
    case "number":
      return (value) => typeof value === "number" && !Number.isNaN(value);
    case "boolean":
      return (value) => typeof value === "boolean";
    case "null":
      return (value) => value === null;
    case "unknown":
      return () => true;
    case "nullable": {
      const check = checkOf(schema.wrapped as Shape);
      return (value) => value === null || check(value);
    }
    case "optional": {
      const check = checkOf(schema.wrapped as Shape);
      return (value) => value === undefined || check(value);
    }
    case "literal": {
      const { literal } = schema;
      return (value) => value === literal;
    }
    case "picklist": {
      const options = schema.options as readonly unknown[];
      return (value) => options.includes(value);
    }
    case "union": {
      const checks = (schema.options as readonly Shape[]).map(checkOf);
      return (value) => checks.some((check) => check(value));
    }
    case "array": {
      const check = checkOf(schema.item as Shape);
      return (value) => Array.isArray(value) && value.every(check);
    }
    case "object":
      return checkOfObject(schema);
    default:
      return (value) => v.is(schema, value);
  }
}

function checkOfPipe(schema: Shape, pipe: readonly { readonly type: string }[]): Check {
  const [first, second, ...more] = pipe;
  const isInteger = first?.type === "number" && second?.type === "integer" && more.length === 0;
  return isInteger ? Number.isInteger : (value) => v.is(schema, value);
}

function checkOfObject(schema: Shape): Check {
  const entries = Object.entries(schema.entries ?? {});
  const keys = entries.map(([key]) => key);
  const checks = entries.map(([, entry]) => checkOf(entry as Shape));
  return (value) => {
    if (typeof value !== "object" || value === null) return false;
    for (let i = 0; i < keys.length; i++) {
      if (!checks[i]?.((value as Readonly<Record<string, unknown>>)[keys[i] as string])) return false;
    }
    return true;
  };
}
