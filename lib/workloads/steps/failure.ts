import { CodedError, errorText } from "../../core/errors.ts";
import type { EventData } from "../../model/events/events.ts";
import { counted, names } from "../../model/evidence/text.ts";
import type { Plan } from "../../model/plan.ts";
import { guardArguments } from "../../plan/arguments.ts";
import type { Read } from "../../plan/read.ts";
import type { StepTitle } from "./tools.ts";

/** A step's failure. `expected` completes "expected ...", and `seen` completes "last seen: ...". */
export type Failure = NonNullable<EventData<"step.ended">["failure"]>;

/** The network didn't do what a step expected. */
export class StepFailure extends CodedError {
  readonly failure: Failure;

  constructor(failure: Failure, at?: string) {
    super("NR-STEP-FAILED", `expected ${failure.expected}; last seen: ${failure.seen}`, { at });
    this.failure = failure;
  }
}

/** Creates the error for a step that is written wrongly, or that these nodes can't do. The run ends as `error`. */
export function wrongUse(message: string, hint: string): CodedError {
  return new CodedError("NR-STEP-USE", message, { hint });
}

/**
 * Returns an argument's value. Unlike a plan, a step refuses doubtful values: `staysFor: 30` would pass after 30 ms.
 * @throws CodedError NR-STEP-USE
 */
export function argument<T>(read: Read<T>): T {
  if ("refusal" in read) throw wrongUse(read.refusal.message, read.refusal.hint);
  if (read.warning) throw wrongUse(read.warning.message, read.warning.hint);
  return read.value;
}

/** Makes the methods of an object or a prototype throw NR-STEP-USE if they get extra arguments. */
export function strictMethods<Methods extends object>(methods: Methods): Methods {
  return guardArguments(methods, ({ message, hint }) => {
    throw wrongUse(message, hint);
  });
}

/** Turns a JavaScript error into a usage error, because the nodes are not to blame for a typo. */
export function asWrongUse(thrown: unknown, { topology, wallets }: Plan): unknown {
  if (!(thrown instanceof TypeError || thrown instanceof ReferenceError)) return thrown;
  const named = [...new Set(wallets.named?.map(({ name, copyOf }) => copyOf ?? name))];
  const owners = named.length === 0 ? "has no named wallets" : `its wallets are ${names(named)}`;
  const hint = thrown.message.includes("$ is not")
    ? "Steps run commands with the $ of their ctx: .steps(async ({ ctx }) => { await ctx.$`ls`; })"
    : `Check the names in this line. The network has ${counted(topology.nodes.length, "node")}, and ${owners}.`;
  return wrongUse(`the steps have a mistake: ${thrown.message}`, hint);
}

/** Errors that show how a node behaved. Any other coded error is about the scenario, the backend or the machine. */
const NODE_TROUBLE = [
  "NR-CORE-DEADLINE",
  "NR-NODE-ANSWER",
  "NR-NODE-STATE",
  "NR-NODE-STATUS",
  "NR-NODE-TIMEOUT",
  "NR-NODE-UNREACHABLE",
  "NR-STEP-FAILED",
];

/** Returns true if an error makes the run fail. Otherwise the run ends as `error`, because nothing was tested. */
export function countsAsFailure(thrown: unknown): boolean {
  return !(thrown instanceof CodedError) || NODE_TROUBLE.includes(thrown.code);
}

/** Describes whatever a step threw. */
export function failureOf(thrown: unknown, { title, nodes }: StepTitle): Failure {
  if (thrown instanceof StepFailure) return thrown.failure;
  return { nodes: [...nodes], expected: `to ${title}`, seen: errorText(thrown) };
}
