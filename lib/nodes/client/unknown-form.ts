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

/**
 * Reads an answer without the values that its route doesn't know. For each, it leaves out the smallest part that the
 * route can do without. Returns null if the answer lacks a field, or if the route needs one of those values.
 */
export function readKnownParts({ answer }: AnswerForm, text: string): { readonly value: unknown } | null {
  const json = v.safeParse(v.pipe(v.string(), v.parseJson()), text);
  if (!answer.codec || !json.success) return null;
  const tried = new Set<string>();
  for (;;) {
    const read = v.safeParse(answer.codec.schema, json.output);
    if (read.success) return { value: read.output };
    for (const { issue, path } of read.issues.map((one) => deepest(one, []))) {
      // A part that is still wrong after it was left out is required, so leave out what contains it.
      const isKey = issue.path?.at(-1)?.origin === "key" && issue.input !== undefined;
      const isFirst = !tried.has(path.join());
      if (isFirst && (issue.input === undefined || (issue.kind !== "schema" && !isKey))) return null;
      const part = isFirst ? path : path.slice(0, -1);
      if (part.length === 0) return null;
      tried.add(part.join());
      const holder = part.slice(0, -1).reduce((outer, key) => Reflect.get(Object(outer), String(key)), json.output);
      // An unknown key of a map is no entry of it. Any other part stays as a gap, so that it can't go unnoticed.
      if (isKey) Reflect.deleteProperty(Object(holder), String(part.at(-1)));
      else Reflect.set(Object(holder), String(part.at(-1)), undefined);
    }
  }
}

/** If several formats are known, the one that matched most deeply shows best what has changed. */
function deepest(issue: Issue, above: readonly unknown[]): Located {
  const path = [...above, ...(issue.path ?? []).map(({ key }) => key)];
  const inner = (issue.issues ?? []).map((one) => deepest(one, path));
  // A format that misses a key matches less well than one that has the key with another value.
  const depth = ({ issue: { input, path: own }, path: whole }: Located) =>
    whole.length - (input === undefined && own?.at(-1)?.origin === "key" ? 0.5 : 0);
  return inner.reduce((best, one) => (depth(one) > depth(best) ? one : best), inner[0] ?? { issue, path });
}
