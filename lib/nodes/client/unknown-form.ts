import * as v from "valibot";
import type { Route } from "../../chain/http/route.ts";

type Issue = v.BaseIssue<unknown>;
interface Located {
  readonly issue: Issue;
  readonly path: readonly unknown[];
}

/**
 * Describes how an answer's form differs from the known ones. Returns null if its form is known and only a value is
 * wrong, or if it has no form at all: no release explains those.
 */
export function unknownForm<Q, A>({ answer }: Route<Q, A>, text: string): string | null {
  const json = v.safeParse(v.pipe(v.string(), v.parseJson()), text);
  if (answer.type !== "json" || !json.success || json.output === null) return null;
  const [first] = v.safeParse(answer.codec.schema, json.output, { abortEarly: true }).issues ?? [];
  const found = first && deepest(first, []);
  if (found?.issue.kind !== "schema") return null;
  const { expected, input, received } = found.issue;
  const field = found.path.length === 0 ? "the answer" : `the field ${found.path.join(".")}`;
  return input === undefined ? `${field} is missing` : `${field} is ${received.slice(0, 80)}, not ${expected}`;
}

/** Of several known forms, the one that matched furthest tells best what has changed. */
function deepest(issue: Issue, above: readonly unknown[]): Located {
  const path = [...above, ...(issue.path ?? []).map(({ key }) => key)];
  const inner = (issue.issues ?? []).map((one) => deepest(one, path));
  return inner.reduce((best, one) => (one.path.length > best.path.length ? one : best), inner[0] ?? { issue, path });
}
