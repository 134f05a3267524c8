import assert from "node:assert/strict";
import test from "node:test";
import { must } from "../../../../lib/core/errors.ts";
import { keyedNodes, notesOf } from "../../../../lib/nodes/logos/files/files.ts";
import { SAMPLE } from "../../../../lib/nodes/logos/program.ts";
import { ceremonyOf } from "../../../../lib/nodes/logos/unknown/ceremony.ts";
import { findCheckout } from "../../../../lib/nodes/logos/unknown/checkout.ts";
import { parseYaml, valueAt } from "../../../../lib/nodes/logos/unknown/document.ts";
import { standInCheckout } from "../../../support/checkout.ts";

test("if the genesis tool takes a list of excluded keys instead of a faucet, the genesis has exactly the plan's notes", async (t) => {
  const { plan, binding } = SAMPLE;
  const { definitions } = await ceremonyOf(findCheckout(standInCheckout(t, { faucet: "consensus-excluded-keys" }), {}));
  const { deployment } = await must(definitions[0], "a definition").define(plan, binding);
  assert.deepEqual(valueAt(parseYaml(deployment, "it"), "outputs"), notesOf(plan, keyedNodes(plan, binding)));
});
