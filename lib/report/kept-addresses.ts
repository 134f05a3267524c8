import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as v from "valibot";
import { attempt } from "../host/files/attempt.ts";
import { BindingSchema } from "../model/backend/binding.ts";
import type { Plan } from "../model/plan.ts";

/** Returns the name and the API's address of each node and service that a run has left up. */
export function keptAddresses(folder: string, { kubernetes }: Pick<Plan, "kubernetes">): readonly string[][] {
  const binding = attempt(() => v.parse(BindingSchema, JSON.parse(readFileSync(join(folder, "binding.json"), "utf8"))));
  return [...(binding?.nodes ?? []), ...(binding?.services ?? [])].map((bound) => {
    // On Kubernetes, show the address inside the cluster, because the port-forwards end with the runner.
    const { host, apiPort } = (kubernetes ? undefined : bound.reach) ?? bound;
    return [bound.name, `http://${host.includes(":") ? `[${host}]` : host}:${apiPort}`];
  });
}
