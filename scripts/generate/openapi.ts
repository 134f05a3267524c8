import { toJsonSchema } from "@valibot/to-json-schema";
import type * as v from "valibot";
import { ERROR_CODES } from "../../lib/core/error-codes.ts";
import { CONTROL_CALLS, CONTROL_STATUSES, ControlErrorSchema, MAX_BODY_BYTES } from "../../lib/model/control-calls.ts";

/** Returns the OpenAPI description of the control API. */
export function controlOpenApi(): object {
  const schemas: Record<string, unknown> = {};
  const json = (name: string, schema: v.GenericSchema) => {
    // Skip custom `check` rules such as that for durations, because JSON Schema can't express them.
    const { $schema: _, ...converted } = toJsonSchema(schema, { target: "draft-2020-12", ignoreActions: ["check"] });
    schemas[name] = converted;
    return { "application/json": { schema: { $ref: `#/components/schemas/${name}` } } };
  };
  const codes = Object.entries(CONTROL_STATUSES).map(
    ([code, status]) => `${status} ${code}: ${ERROR_CODES[code as keyof typeof CONTROL_STATUSES].title}.`,
  );
  const calls = Object.entries(CONTROL_CALLS).filter(([, call]) => !("isForAttach" in call));
  const paths = calls.map(([name, call]) => {
    const { method, path, summary, body, answer } = call;
    const answerName = answer === CONTROL_CALLS.status.answer ? "status" : `${name}Answer`;
    const operation = {
      operationId: name,
      summary,
      ...("isFormer" in call && { deprecated: true }),
      ...(path.includes("{name}") && {
        parameters: [{ name: "name", in: "path", required: true, schema: { type: "string" } }],
      }),
      ...(Object.keys(body.entries).length > 0 && { requestBody: { required: true, content: json(name, body) } }),
      responses: {
        200: { description: "The effect was seen", content: json(answerName, answer) },
        default: { $ref: "#/components/responses/error" },
      },
    };
    return [path, { [method.toLowerCase()]: operation }];
  });
  const error = { description: codes.join(" "), content: json("error", ControlErrorSchema) };
  return {
    openapi: "3.1.0",
    info: {
      title: "The control API of nomos-run up",
      version: "1",
      description: `A body has at most ${MAX_BODY_BYTES} bytes.`,
    },
    servers: [
      { url: "{control}", variables: { control: { default: ".", description: "The value of NOMOS_CONTROL" } } },
    ],
    paths: Object.fromEntries(paths),
    components: { responses: { error }, schemas },
  };
}
