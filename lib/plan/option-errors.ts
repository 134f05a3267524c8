import * as v from "valibot";
import type { ValidationError } from "../model/validation-error.ts";
import { shown } from "./shown.ts";

/** Checks options against a schema and returns one validation error per issue. `path` is the options' path in the plan. */
export function optionValidationErrors(schema: v.GenericSchema, options: unknown, path: string): ValidationError[] {
  const { issues = [] } = v.safeParse(schema, options);
  return issues.map((issue) => {
    const field = v.getDotPath(issue) ?? "";
    const message = `${field || "options"} is ${issue.input === undefined ? "missing" : shown(issue.input)}`;
    const hint = `${field || "They"} must be ${wanted(issue)}.`;
    return { code: "NR-PLAN-VALUE", path: field === "" ? path : `${path}.${field}`, message, hint };
  });
}

/** User-friendly type names, which complete "must be ...". */
const TYPES: Readonly<Record<string, string>> = {
  number: "a number",
  string: "text",
  boolean: "true or false",
  Array: "a list",
  Object: "an object",
};

const BOUNDS: Readonly<Record<string, string>> = {
  min_value: "at least",
  max_value: "at most",
  gt_value: "above",
  lt_value: "below",
};

/** Describes the violated requirement, as text that completes "must be ...". */
export function wanted(issue: v.BaseIssue<unknown>): string {
  if (issue.type in BOUNDS) return `${BOUNDS[issue.type]} ${String(issue.requirement)}`;
  switch (issue.type) {
    case "integer":
      return "a whole number";
    case "finite":
      return "a finite number";
    case "strict_object":
      if (issue.input === undefined && issue.path) return "set";
      return issue.expected === "never" ? "omitted: there is no such option" : "an object";
    case "picklist":
    case "literal":
      return String(issue.expected)
        .replace(/^\((.*)\)$/, "$1")
        .replaceAll(" | ", " or ");
    default:
      return issue.expected === null ? "something else" : (TYPES[issue.expected] ?? `of type ${issue.expected}`);
  }
}
