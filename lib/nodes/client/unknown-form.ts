import * as v from "valibot";

/** The parts of a route that describe the format of its answers. */
export interface AnswerForm {
  readonly method: string;
  readonly path: string;
  readonly answer: { readonly type: string; readonly codec?: { readonly schema: v.GenericSchema } };
}

type Issue = v.BaseIssue<unknown>;
interface Located {
  readonly issue: Issue;
  readonly path: readonly unknown[];
}

/**
 * Describes how the format of an answer, or of a stream's line, differs from the known formats. Returns null if the
 * format is known. A value that is merely out of range also gives null, because that is a bug of the node and not a
 * different release's format.
 */
export function unknownForm({ answer }: AnswerForm, text: string): string | null {
  if (!answer.codec) return null;
  const json = v.safeParse(v.pipe(v.string(), v.parseJson()), text);
  if (!json.success) return text === "" ? "the answer is empty" : "the answer is not JSON";
  const [first] = v.safeParse(answer.codec.schema, json.output, { abortEarly: true }).issues ?? [];
  const found = first && deepest(first, []);
  if (!found) return null;
  const { kind, type, expected, input, received, message } = found.issue;
  const field = found.path.length === 0 ? "the answer" : `the field ${found.path.join(".")}`;
  if (type === "regex") return `${field} is ${received.slice(0, 80)}: ${message}`;
  if (kind !== "schema") return null;
  return input === undefined ? `${field} is missing` : `${field} is ${received.slice(0, 80)}, not ${expected}`;
}

/** If several formats are known, the one that matched most deeply shows best what has changed. */
function deepest(issue: Issue, above: readonly unknown[]): Located {
  const path = [...above, ...(issue.path ?? []).map(({ key }) => key)];
  const inner = (issue.issues ?? []).map((one) => deepest(one, path));
  return inner.reduce((best, one) => (one.path.length > best.path.length ? one : best), inner[0] ?? { issue, path });
}
