import { type JsonSchema, toJsonSchema } from "@valibot/to-json-schema";
import * as v from "valibot";
import { BindingSchema } from "../../lib/model/backend/binding.ts";
import { EVENT_SCHEMAS } from "../../lib/model/events/events.ts";
import { PlanSchema } from "../../lib/model/plan.ts";
import { MisbehaviourSchema } from "../../lib/nodes/embedded/misbehaviour/misbehaviour.ts";
import { lockEnvironment } from "../../lib/plan/lock.ts";
import { RunReportSchema } from "../../lib/runner/record/run-report.ts";
import { describeEvents, describeMisbehaviours } from "./descriptions.ts";
import { controlOpenApi } from "./openapi.ts";

/** A line of `events.ndjson`: the fields that every line has, and those of its type. */
const eventLine = v.variant(
  "type",
  Object.entries(EVENT_SCHEMAS).map(([type, { entries }]) =>
    v.object({
      v: v.literal(1),
      seq: v.pipe(v.number(), v.integer(), v.minValue(0)),
      t: v.number(),
      type: v.literal(type),
      ...entries,
    }),
  ),
);

const planLock = v.object({ plan: PlanSchema, digest: v.string(), environment: lockEnvironment });

const DOCUMENTS: readonly (readonly [
  name: string,
  title: string,
  schema: v.GenericSchema,
  describe?: (document: JsonSchema) => void,
])[] = [
  ["event", "One line of events.ndjson", eventLine, describeEvents],
  ["run", "run.json: the verdict of a run and its reasons", RunReportSchema],
  ["plan.lock", "plan.lock.json: the plan that was run, and its digest", planLock],
  ["binding", "binding.json: where the nodes of a run were", BindingSchema],
  [
    "misbehaviour",
    "The field misbehave of an embedded node's configuration",
    MisbehaviourSchema,
    describeMisbehaviours,
  ],
];

/** Returns the JSON schemas for the files of a run, and the description of the control API, by output path. */
export function schemaFiles(): ReadonlyMap<string, string> {
  const files = new Map<string, string>(
    DOCUMENTS.map(([name, title, schema, describe]) => {
      const document = toJsonSchema(schema, {
        // Use a schema that accepts any JSON, because JSON Schema can't express this value's validation.
        overrideSchema: ({ valibotSchema }) => (valibotSchema.type === "custom" ? {} : undefined),
        ignoreActions: ["check"],
      });
      describe?.(document);
      const { $schema, ...rest } = document;
      return [`assets/schemas/${name}.schema.json`, `${JSON.stringify({ $schema, title, ...rest }, null, 2)}\n`];
    }),
  );
  return files.set("assets/schemas/control.openapi.json", `${JSON.stringify(controlOpenApi(), null, 2)}\n`);
}
