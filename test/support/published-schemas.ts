import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Ajv } from "ajv";
import { readEvents } from "./program.ts";

const readJson = (path: string | URL) => JSON.parse(readFileSync(path, "utf8"));

/** Checks the documents and events of a run folder against the published JSON schemas, with an independent validator. */
export function assertMatchesSchemas(folder: string): void {
  const ajv = new Ajv({ strict: true, allowUnionTypes: true });
  const schemaOf = (name: string) =>
    ajv.compile(readJson(new URL(`../../assets/schemas/${name}.schema.json`, import.meta.url)));
  for (const name of ["run", "plan.lock", "binding"]) {
    const schema = schemaOf(name);
    assert.ok(schema(readJson(join(folder, `${name}.json`))), `${name}: ${ajv.errorsText(schema.errors)}`);
  }
  const line = schemaOf("event");
  for (const event of readEvents(folder)) {
    assert.ok(line(event), `${JSON.stringify(event)}: ${ajv.errorsText(line.errors)}`);
    const { type: _, ...untyped } = event;
    assert.ok(!line(untyped), "an event without a type");
  }
}
